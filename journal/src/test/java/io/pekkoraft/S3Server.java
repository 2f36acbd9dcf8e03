package io.pekkoraft;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Starts an S3-compatible server (SeaweedFS) with one bucket on the loopback address. The server's
 * credentials are set as system properties of this JVM, where the AWS SDK finds them.
 */
public final class S3Server implements AutoCloseable {
  public static final String BUCKET = "archives";

  /** System properties that the AWS SDK reads. */
  private final Map<String, String> credentials =
      Map.of("aws.accessKeyId", "test", "aws.secretAccessKey", UUID.randomUUID().toString());

  public final S3Client client;
  private final int port = FreePorts.next();
  private final ProcessBuilder builder;
  private final Thread killAtExit = new Thread(this::kill);
  private Process process;

  public S3Server(Path directory) throws Exception {
    var command =
        new ArrayList<>(
            List.of(
                Programs.requireFromConda("seaweedfs", "weed").toString(),
                "-logtostderr=true",
                "server",
                "-dir=.",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-s3",
                "-s3.port.iceberg=0",
                "-master.peers=none",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=64",
                "-volume.max=100",
                "-volume.minFreeSpace=0"));
    for (var part : List.of("s3", "master", "volume", "filer")) {
      var own = part.equals("s3") ? port : FreePorts.next();
      command.add("-" + part + ".port=" + own);
      command.add("-" + part + ".port.grpc=" + (own + FreePorts.OFFSET));
    }
    builder =
        new ProcessBuilder(command)
            .directory(Files.createDirectories(directory).toFile())
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(Path.of("target/s3-" + port + ".log").toFile()));
    builder.environment().put("AWS_ACCESS_KEY_ID", credentials.get("aws.accessKeyId"));
    builder.environment().put("AWS_SECRET_ACCESS_KEY", credentials.get("aws.secretAccessKey"));
    credentials.forEach(System::setProperty);
    client =
        S3Client.builder()
            .endpointOverride(URI.create(endpoint()))
            .region(Region.US_EAST_1)
            .forcePathStyle(true)
            .build();
    Runtime.getRuntime().addShutdownHook(killAtExit);
    start();
  }

  private String endpoint() {
    return "http://127.0.0.1:" + port;
  }

  public String location(String prefix) {
    return "s3://" + BUCKET + "/" + prefix + "?region=us-east-1&endpoint=" + endpoint();
  }

  /** The options that give the credentials to another JVM. */
  public List<String> jvmOptions() {
    return credentials.entrySet().stream()
        .map(it -> "-D" + it.getKey() + "=" + it.getValue())
        .toList();
  }

  public void start() throws Exception {
    process = builder.start();
    awaitValue(this::problem, Optional::isEmpty);
  }

  private Optional<SdkException> problem() {
    assertThat(process.isAlive()).as("SeaweedFS runs; see %s", builder.redirectOutput()).isTrue();
    try {
      if (client.listBuckets().buckets().isEmpty()) {
        client.createBucket(it -> it.bucket(BUCKET));
      }
      client.putObject(it -> it.bucket(BUCKET).key("probe"), RequestBody.fromString("probe"));
      return Optional.empty();
    } catch (SdkException e) {
      return Optional.of(e);
    }
  }

  public void kill() {
    process.destroyForcibly().onExit().join();
  }

  @Override
  public void close() {
    kill();
    client.close();
    credentials.keySet().forEach(System::clearProperty);
    Runtime.getRuntime().removeShutdownHook(killAtExit);
  }
}
