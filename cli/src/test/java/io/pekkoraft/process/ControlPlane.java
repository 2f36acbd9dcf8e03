package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Runs a real Kubernetes control plane (etcd, the API server, the controller manager and the
 * scheduler) in an isolated {@link Network}. These processes exit together with the Linux
 * namespaces of that network. The Kubernetes cluster has three machines in three zones, and three
 * persistent volumes.
 */
final class ControlPlane {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String MACHINE =
      """
      apiVersion: v1
      kind: Node
      metadata:
        name: %1$s
        labels: { kubernetes.io/hostname: %1$s, topology.kubernetes.io/zone: zone-%1$s }
      status: { allocatable: { cpu: 8, memory: 8Gi, pods: 9 } }
      ---
      apiVersion: v1
      kind: PersistentVolume
      metadata: { name: %1$s }
      spec:
        capacity: { storage: 20Gi }
        accessModes: [ReadWriteOncePod]
        csi: { driver: stand-in, volumeHandle: %1$s }
      """;

  private final Path programs;
  private final Path directory;

  ControlPlane(Path programs, Path directory) throws Exception {
    this.programs = programs;
    this.directory = directory;
    var token = UUID.randomUUID();
    Files.writeString(directory.resolve("tokens"), token + ",admin,admin,system:masters\n");
    Host.shell("openssl genrsa -out %s/accounts.key 2048", directory);
    start("etcd", "--data-dir=/run/etcd");
    start(
        "kube-apiserver",
        """
        --etcd-servers=http://127.0.0.1:2379 --advertise-address=%s --secure-port=443 --cert-dir=.
        --token-auth-file=tokens --authorization-mode=RBAC --service-account-issuer=test
        --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key
        --disable-admission-plugins=TaintNodesByCondition
        --feature-gates=PodTopologyLabelsAdmission=true
        """
            .formatted(Network.BRIDGE));
    awaitUntil(() -> Files.exists(directory.resolve("apiserver.key")));
    kubectl(
        "config set-cluster test --server=https://%s --certificate-authority=%s",
        Network.BRIDGE, certificate());
    kubectl("config set-credentials admin --token=%s", token);
    kubectl("config set-context test --cluster=test --user=admin");
    kubectl("config use-context test");
    start("kubectl", "--kubeconfig=kubeconfig proxy");
    Host.shell("curl -sf --retry 120 --retry-delay 1 --retry-all-errors 127.0.0.1:8001/readyz");

    var options = "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0";
    start("kube-scheduler", options);
    // The machines send no heartbeats.
    start("kube-controller-manager", options + " --controllers=*,-nodelifecycle");
    for (var name : List.of("a", "b", "c")) {
      kubectl(
          "create -f %s",
          Files.writeString(directory.resolve("machine.yaml"), MACHINE.formatted(name)));
    }
  }

  private void start(String program, String options) throws IOException {
    var command = new ArrayList<>(List.of(programs.resolve(program).toString()));
    command.addAll(List.of(options.split("\\s+")));
    new ProcessBuilder(command)
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve(program + ".log").toFile())
        .start();
  }

  Path certificate() {
    return directory.resolve("apiserver.crt");
  }

  String kubectl(String format, Object... arguments) {
    return Host.shell(
        "%s/kubectl --kubeconfig=%s/kubeconfig --cache-dir=/run/kubectl %s",
        programs, directory, format.formatted(arguments));
  }

  JsonNode get(String resource) throws Exception {
    return send("GET", resource, "");
  }

  /** Costs far less than {@link #kubectl}. The resource is in the default namespace. */
  JsonNode send(String method, String resource, String patch) throws Exception {
    var request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:8001/api/v1/namespaces/default/" + resource))
            .header("Content-Type", "application/strategic-merge-patch+json")
            .method(method, BodyPublishers.ofString(patch));
    var response = HTTP.send(request.build(), BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return JSON.readTree(response.body());
  }
}
