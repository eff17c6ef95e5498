import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.fabric8.kubernetes.client.informers.cache.Cache;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A correct operator for lamp-crd.yaml, with fabric8 and its defaults: it opens watches as WebSockets. */
public class LampOperator implements ResourceEventHandler<HasMetadata> {
  private static final ResourceDefinitionContext LAMP = new ResourceDefinitionContext.Builder()
      .withGroup("example.com").withVersion("v1").withKind("Lamp").withPlural("lamps").withNamespaced(true).build();
  private static final long RETRY_MILLISECONDS = 500;

  private final KubernetesClient client = new KubernetesClientBuilder().build();
  private final SharedIndexInformer<GenericKubernetesResource> lamps =
      client.genericKubernetesResources(LAMP).inAnyNamespace().runnableInformer(0);
  private final ScheduledExecutorService worker = Executors.newSingleThreadScheduledExecutor();
  private final Set<String> queued = ConcurrentHashMap.newKeySet();

  public static void main(String[] args) throws InterruptedException {
    var operator = new LampOperator();
    operator.client.configMaps().inAnyNamespace().inform(operator);
    operator.lamps.addEventHandler(operator).run();
    Thread.currentThread().join();
  }

  // A ConfigMap has the name of its Lamp, so both have the same key.
  @Override
  public void onAdd(HasMetadata object) {
    enqueue(Cache.metaNamespaceKeyFunc(object));
  }

  @Override
  public void onUpdate(HasMetadata old, HasMetadata object) {
    onAdd(object);
  }

  @Override
  public void onDelete(HasMetadata object, boolean isStateUnknown) {
    onAdd(object);
  }

  private void enqueue(String key) {
    if (!queued.add(key)) {
      return;
    }
    worker.execute(() -> {
      queued.remove(key);
      var lamp = lamps.getStore().getByKey(key);
      try {
        if (lamp != null) {
          reconcile(client.getKubernetesSerialization().clone(lamp));
        }
      } catch (KubernetesClientException error) {
        System.out.println("retrying " + key + ": " + error.getMessage());
        worker.schedule(() -> enqueue(key), RETRY_MILLISECONDS, TimeUnit.MILLISECONDS);
      }
    });
  }

  private void reconcile(GenericKubernetesResource lamp) {
    var metadata = lamp.getMetadata();
    Number brightness = lamp.get("spec", "brightness");
    var map = new ConfigMapBuilder()
        .withNewMetadata().withName(metadata.getName()).withNamespace(metadata.getNamespace())
        .addNewOwnerReference().withApiVersion(lamp.getApiVersion()).withKind(lamp.getKind())
        .withName(metadata.getName()).withUid(metadata.getUid()).withController(true).endOwnerReference()
        .endMetadata()
        .addToData("brightness", brightness.toString())
        .build();
    client.resource(map).forceConflicts().serverSideApply();

    Number observed = lamp.get("status", "observedGeneration");
    if (observed == null || observed.longValue() != metadata.getGeneration()) {
      lamp.setAdditionalProperty("status", Map.of("observedGeneration", metadata.getGeneration()));
      client.genericKubernetesResources(LAMP).resource(lamp).updateStatus();
    }
  }
}
