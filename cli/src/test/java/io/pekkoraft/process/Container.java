package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import shop.Shop;

/**
 * Emulates the container of a Kubernetes pod. It runs the reference application (the sample shop)
 * as a process with the pod's system properties, environment variables and volumes, on an overlay
 * of this machine's file system. The pod's resource limits and security context are ignored.
 */
final class Container {
  private final ControlPlane kubernetes;
  private final ShopCluster cluster;
  private final ShopNode node;
  private final JsonNode pod;
  private final JsonNode spec;
  private final Path files;
  private final Map<String, String> variables = new HashMap<>();
  private final Process process;

  /**
   * @param node lends the container its network namespace, its log and its port for clients
   */
  Container(ControlPlane kubernetes, ShopCluster cluster, ShopNode node, JsonNode pod, Path hosts)
      throws Exception {
    this.kubernetes = kubernetes;
    this.cluster = cluster;
    this.node = node;
    this.pod = pod;
    this.spec = pod.at("/spec/containers/0");
    this.files = node.dataDir();
    spec.get("env").forEach(entry -> variables.put(entry.get("name").asText(), valueOf(entry)));

    var command =
        new ArrayList<>(
            List.of("ip", "netns", "exec", node.toString(), "sh", "-ec", launcher(hosts), "sh"));
    var options = new ArrayList<String>();
    spec.get("command").forEach(word -> options.add(word.asText()));
    options.removeIf(word -> !word.startsWith("-D"));
    options.add("-Dshop.port=" + node.shopPort());
    options.add(cluster.groupsOption());
    command.addAll(
        Jvm.command(
            options, List.of("samples/src/main/resources", "target/sample-lib/*"), Shop.class));
    this.process = start(command);
  }

  private String valueOf(JsonNode variable) {
    var field = variable.at("/valueFrom/fieldRef/fieldPath").asText();
    if (field.isEmpty()) {
      return Pattern.compile("\\$\\((\\w+)\\)")
          .matcher(variable.get("value").asText())
          .replaceAll(name -> variables.get(name.group(1)));
    }
    return field.startsWith("metadata.labels")
        ? pod.at("/metadata/labels").path(field.split("'")[1]).asText()
        : pod.at("/" + field.replace('.', '/')).asText();
  }

  /** A script that mounts the container's files, and runs its arguments among them. */
  private String launcher(Path hosts) throws Exception {
    var volumes = new HashMap<String, Path>();
    for (var volume : pod.at("/spec/volumes")) {
      volumes.put(volume.get("name").asText(), provide(volume));
    }
    var mounts = new StringBuilder();
    for (var mount : spec.get("volumeMounts")) {
      mounts.append(
          "attach %s %s;"
              .formatted(volumes.get(mount.get("name").asText()), mount.get("mountPath").asText()));
    }
    return """
    layers=/run/%s; root=$layers/root; mkdir -p $root $layers/upper $layers/work
    mount -t overlay -o lowerdir=/,upperdir=$layers/upper,workdir=$layers/work overlay $root
    attach() { at=$root$(realpath -m $2); mkdir -p $at; mount --bind $1 $at; }
    %s
    for shared in /dev /proc $HOME $PWD; do attach $shared $shared; done
    mount --bind %s $root/etc/hosts
    exec unshare --root=$root --wd=$PWD "$@"
    """
        .formatted(node, mounts, hosts);
  }

  private Path provide(JsonNode volume) throws Exception {
    if (volume.has("persistentVolumeClaim")) {
      return Files.createDirectories(files.resolveSibling(volume.findValue("claimName").asText()));
    }
    var directory = Files.createDirectories(files.resolve(volume.get("name").asText()));
    if (volume.has("configMap")) {
      for (var file : dataOf("configmaps/" + volume.at("/configMap/name").asText())) {
        Files.writeString(directory.resolve(file.getKey()), file.getValue().asText());
      }
    } else if (volume.has("secret")) {
      for (var file : dataOf("secrets/" + volume.at("/secret/secretName").asText())) {
        Files.write(directory.resolve(file.getKey()), file.getValue().binaryValue());
      }
    } else if (volume.has("projected")) {
      Files.copy(kubernetes.certificate(), directory.resolve("ca.crt"));
      kubernetes.kubectl(
          "create token %s > %s/token", pod.at("/spec/serviceAccountName").asText(), directory);
    }
    return directory;
  }

  private Set<Map.Entry<String, JsonNode>> dataOf(String resource) throws Exception {
    return kubernetes.get(resource).get("data").properties();
  }

  private Process start(List<String> command) throws IOException {
    var builder = new ProcessBuilder(command);
    builder.environment().keySet().retainAll(Set.of("PATH", "HOME"));
    builder.environment().putAll(variables);
    return builder
        .redirectErrorStream(true)
        .redirectOutput(Redirect.appendTo(node.log().toFile()))
        .start();
  }

  String name() {
    return pod.at("/metadata/name").asText();
  }

  Path log() {
    return node.log();
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Whether a probe passes now, or the container has no such probe. */
  boolean passes(String probe) {
    var request = spec.path(probe).path("httpGet");
    for (var port : spec.get("ports")) {
      if (port.get("name").equals(request.get("port"))) {
        return Host.shell(
                "curl -sf -o /dev/null -m %s %s:%s%s || echo failed",
                spec.get(probe).get("timeoutSeconds"),
                node.ip(),
                port.get("containerPort"),
                request.get("path").asText())
            .isEmpty();
      }
    }
    return request.isMissingNode();
  }

  /** Reads an admin route, as through {@code kubectl port-forward}. */
  String admin(String path) {
    return Host.shell("ip netns exec %s curl -sS 127.0.0.1:8400%s", node, path);
  }

  /** Runs the preStop hook, and then {@link #terminate}. */
  void stop() throws Exception {
    var hook =
        new ArrayList<>(
            List.of("nsenter", "--net", "--mount", "--root", "--wd", "--target=" + process.pid()));
    spec.at("/lifecycle/preStop/exec/command").forEach(word -> hook.add(word.asText()));
    assertThat(start(hook).waitFor()).as("the exit code of the hook").isZero();
    terminate();
  }

  /** Sends SIGTERM, and waits for the end. */
  void terminate() throws InterruptedException {
    process.destroy();
    cluster.report("%s has ended with code %d", name(), process.waitFor());
  }
}
