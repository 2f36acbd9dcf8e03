package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LongRun;
import io.pekkoraft.S3Server;
import io.pekkoraft.internal.recovery.objectstore.ObjectStores;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;

/**
 * Tests the expiry of archive segments in a versioned S3 bucket, with a {@link ModelCluster} that
 * archives to a real SeaweedFS server. SeaweedFS truncates the listing of a versioned bucket after
 * 1,002 deleted objects, and keeps objects from before versioning was enabled.
 */
@LongRun
class VersionedBucketTest {
  private static final int SEGMENTS = 1500;
  private static final int UNVERSIONED = 20;

  @Test
  @DisplayName(
      "after many segments and their expiry, the newest instant restores, and no expired one")
  void expiry(@TempDir Path directory) throws Exception {
    try (var s3 = new S3Server(directory);
        var store = ObjectStores.at(s3.location("shop"))) {
      var cluster = new ModelCluster(100, store, 1);
      var first = cluster.catchUp();
      for (var number = 1; number <= UNVERSIONED + SEGMENTS; number++) {
        if (number == UNVERSIONED) {
          s3.client.putBucketVersioning(it ->
              it.bucket(S3Server.BUCKET)
                  .versioningConfiguration(to -> to.status(BucketVersioningStatus.ENABLED)));
        }
        cluster.run(ModelCluster.append("A|1", number, number));
        cluster.step(Duration.ofSeconds(2));
      }
      var last = cluster.archiver().archiver.catalogIfWriting().orElseThrow().segmentId();
      IntStream.range(0, 115).forEach(step -> cluster.step(Duration.ofMinutes(2)));
      var newest = cluster.catchUp();

      assertThat(last.ordinal()).isGreaterThan(SEGMENTS);
      assertThat(store.size(last.object())).isEmpty();
      assertThat(cluster.archiver().status().warnings()).isEmpty();
      assertThat(cluster.archive.planner().verify(progress -> {}))
          .singleElement()
          .matches(it -> it.contains(newest) && !it.contains(first));
      assertThat(ModelCluster.orderOf(cluster.restore(RestorePoint.at(newest))))
          .hasSize(UNVERSIONED + SEGMENTS);
    }
  }
}
