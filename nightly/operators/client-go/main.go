// A correct operator for lamp-crd.yaml, with client-go and its defaults.
package main

import (
	"context"
	"log"
	"os"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	corev1 "k8s.io/client-go/applyconfigurations/core/v1"
	applymeta "k8s.io/client-go/applyconfigurations/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/workqueue"
)

var lamps = schema.GroupVersionResource{Group: "example.com", Version: "v1", Resource: "lamps"}

func main() {
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	typed, untyped := kubernetes.NewForConfigOrDie(config), dynamic.NewForConfigOrDie(config)
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[string]())

	// A ConfigMap has the name of its Lamp, so both have the same key.
	enqueue := func(object any) {
		if key, err := cache.DeletionHandlingMetaNamespaceKeyFunc(object); err == nil {
			queue.Add(key)
		}
	}
	handler := cache.ResourceEventHandlerFuncs{
		AddFunc:    enqueue,
		UpdateFunc: func(_, object any) { enqueue(object) },
		DeleteFunc: enqueue,
	}
	lampInformer := dynamicinformer.NewDynamicSharedInformerFactory(untyped, 0).ForResource(lamps).Informer()
	mapInformer := informers.NewSharedInformerFactory(typed, 0).Core().V1().ConfigMaps().Informer()
	for _, informer := range []cache.SharedIndexInformer{lampInformer, mapInformer} {
		if _, err := informer.AddEventHandler(handler); err != nil {
			log.Fatal(err)
		}
		go informer.RunWithContext(ctx)
	}

	for {
		key, _ := queue.Get()
		lamp, exists, err := lampInformer.GetStore().GetByKey(key)
		if exists {
			err = reconcile(ctx, typed, untyped, lamp.(*unstructured.Unstructured).DeepCopy())
		}
		if err != nil {
			log.Printf("retrying %s: %v", key, err)
			queue.AddRateLimited(key)
		} else {
			queue.Forget(key)
		}
		queue.Done(key)
	}
}

func reconcile(ctx context.Context, typed kubernetes.Interface, untyped dynamic.Interface, lamp *unstructured.Unstructured) error {
	name, namespace := lamp.GetName(), lamp.GetNamespace()
	brightness, _, _ := unstructured.NestedInt64(lamp.Object, "spec", "brightness")
	owner := applymeta.OwnerReference().WithAPIVersion(lamp.GetAPIVersion()).WithKind(lamp.GetKind()).
		WithName(name).WithUID(lamp.GetUID()).WithController(true)
	wanted := corev1.ConfigMap(name, namespace).WithOwnerReferences(owner).
		WithData(map[string]string{"brightness": strconv.FormatInt(brightness, 10)})
	options := metav1.ApplyOptions{FieldManager: "lamp", Force: true}
	if _, err := typed.CoreV1().ConfigMaps(namespace).Apply(ctx, wanted, options); err != nil {
		return err
	}

	observed, _, _ := unstructured.NestedInt64(lamp.Object, "status", "observedGeneration")
	if observed == lamp.GetGeneration() {
		return nil
	}
	lamp.Object["status"] = map[string]any{"observedGeneration": lamp.GetGeneration()}
	_, err := untyped.Resource(lamps).Namespace(namespace).UpdateStatus(ctx, lamp, metav1.UpdateOptions{})
	return err
}
