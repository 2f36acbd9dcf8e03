package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.TestMatrix;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import shop.Shop;

/**
 * Tests the manifests in {@code ops/kubernetes} with a real Kubernetes {@link ControlPlane}. The
 * test runs only if {@code -Dprocess.kubernetes} names the directory that contains the control
 * plane's executables.
 */
@Processes
@EnabledIfSystemProperty(named = "process.kubernetes", matches = ".+")
class ShopOnKubernetesTest {
  @Test
  @DisplayName(
      "a rollout with a lost volume loses no sale and no quorum, and a Deployment may run the"
          + " application but not store its data")
  void rollouts() throws Exception {
    Network.runIsolated(ShopOnKubernetesTest.class);
  }

  public static void main(String[] args) throws Exception {
    var network = new Network();
    try (var cluster =
            new ShopCluster("kubernetes", Shop.class, TestMatrix.groups(), network::addHost);
        var load = new Load(cluster)) {
      var programs = Path.of(System.getProperty("process.kubernetes")).toAbsolutePath();
      var kubernetes = new ControlPlane(programs, cluster.directory());
      var scenario = new Scenario(cluster, load, kubernetes, new Kubelet(kubernetes, cluster));
      scenario.firstStart();
      scenario.rolloutWithLostVolume();
      scenario.deploymentBesideStoringNodes();
      scenario.storingDeploymentIsRefused();
    }
  }

  private record Scenario(
      ShopCluster cluster, Load load, ControlPlane kubernetes, Kubelet kubelet) {
    void firstStart() throws Exception {
      var certificates = cluster.directory().resolve("certs");
      Host.shell("tools/make-certificates %s --node tls=shop", certificates);
      kubernetes.kubectl(
          "create secret generic shop-tls --from-file=%1$s/tls.crt,%1$s/tls.key,%1$s/ca.crt",
          certificates);
      kubernetes.kubectl(
          "create secret generic shop-admin --from-literal=token=%s", UUID.randomUUID());
      kubernetes.kubectl("apply -f ops/kubernetes/application.yaml");
      awaitRollout("statefulset/shop");
      load.awaitSales();
      assertThat(kubelet.container("shop-0").admin("/raft/cluster"))
          .contains("zone-a", "zone-b", "zone-c")
          .doesNotContain("No mutual TLS");
      kubernetes.kubectl("wait pdb/shop --for=jsonpath={.status.disruptionsAllowed}=1");
    }

    void rolloutWithLostVolume() throws Exception {
      var stopped = new CopyOnWriteArrayList<String>();
      kubelet.terminateBy(container -> {
        // The answer is also "no" for a moment while a leader moves to the last pod.
        assertThat(container.admin("/raft/may-stop"))
            .as("readiness has held the rollout, without the hook")
            .contains("mayStop")
            .doesNotContain("does not answer", "is catching up");
        container.terminate();
        if (container.name().equals("shop-1")) {
          Host.shell("rm -r %s/data/data-shop-1", cluster.directory());
        }
        load.awaitSales(); // Each group has a quorum without the pod.
        stopped.add(container.name());
      });
      kubernetes.kubectl("rollout restart statefulset/shop");
      awaitRollout("statefulset/shop");
      assertThat(stopped).containsExactly("shop-2", "shop-1", "shop-0");
      kubelet.terminateBy(Container::stop);
      load.audit();
    }

    void deploymentBesideStoringNodes() throws Exception {
      load.awaitSales();
      kubernetes.kubectl("apply -k ops/kubernetes");
      awaitRollout("deployment/shop-app");
      awaitRollout("statefulset/shop");
      load.audit();
    }

    void storingDeploymentIsRefused() throws Exception {
      var serving = cluster.serving();
      kubernetes.kubectl("set env deployment/shop-app STORE_ROLE=store");
      var refused = cluster.poll(kubelet::crashed, crashed -> !crashed.isEmpty()).get(0);
      assertThat(refused.log()).content().contains("is on the root file system of a container");
      load.audit();
      assertThat(cluster.serving()).isEqualTo(serving);
    }

    private void awaitRollout(String workload) throws Exception {
      // Not in the common pool: it has two threads here, and each wait of the kubelet needs one.
      var rollout =
          CompletableFuture.runAsync(
              () -> kubernetes.kubectl("rollout status --timeout=6m %s", workload),
              task -> new Thread(task).start());
      while (!rollout.isDone()) {
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(kubelet.crashed()).map(Container::log).isEmpty();
      }
      rollout.join();
    }
  }
}
