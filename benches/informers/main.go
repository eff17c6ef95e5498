// Watches the Todos of a run with client-go's reflectors, to check that kab's own watchers cause the same load.
// It prints each request and each complete list. The reflectors receive whole objects, and keep none.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
)

var version = schema.GroupVersion{Group: "k8sasbackend.com", Version: "v1"}

// informer is the store of one reflector, and the transport of its client.
type informer struct {
	cache.Store
	transport http.RoundTripper
	log       *log.Logger
}

func (i *informer) Replace(objects []any, _ string) error {
	i.log.Printf("has %d objects", len(objects))
	return nil
}

func (i *informer) RoundTrip(request *http.Request) (*http.Response, error) {
	kind := "LIST"
	if query := request.URL.Query(); query.Has("sendInitialEvents") {
		kind = "streamed list"
	} else if query.Has("watch") {
		kind = "watch"
	}
	response, err := i.transport.RoundTrip(request)
	if err != nil {
		i.log.Printf("%s: %v", kind, err)
	} else {
		i.log.Printf("%s: %s", kind, response.Status)
	}
	return response, err
}

func main() {
	kubeconfig := flag.String("kubeconfig", "", "apps/informer.kubeconfig of the run's lab; an administrator is exempt from priority levels")
	namespace := flag.String("namespace", "kab01", "the namespace of the Todos")
	count := flag.Int("count", 9, "the number of reflectors")
	flag.Parse()

	scheme := runtime.NewScheme()
	scheme.AddKnownTypeWithName(version.WithKind("Todo"), &meta.PartialObjectMetadata{})
	scheme.AddKnownTypeWithName(version.WithKind("TodoList"), &meta.PartialObjectMetadataList{})
	meta.AddToGroupVersion(scheme, version)
	for number := range *count {
		config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
		if err != nil {
			log.Fatal(err)
		}
		one := &informer{
			Store: cache.NewStore(cache.MetaNamespaceKeyFunc),
			log:   log.New(os.Stdout, fmt.Sprintf("informer %d: ", number), log.Ltime|log.Lmsgprefix),
		}
		config.APIPath, config.GroupVersion = "/apis", &version
		config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
		// Clients with a proxy function share no connection, like separate processes.
		config.Proxy = http.ProxyURL(nil)
		config.Wrap(func(transport http.RoundTripper) http.RoundTripper {
			one.transport = transport
			return one
		})
		client, err := rest.RESTClientFor(config)
		if err != nil {
			log.Fatal(err)
		}
		source := cache.NewListWatchFromClient(client, "todos", *namespace, fields.Everything())
		go cache.NewReflector(source, &meta.PartialObjectMetadata{}, one, 0).RunWithContext(context.Background())
	}
	select {}
}
