package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StatusCommandsTest {
  @Test
  @DisplayName("watch ends at the first failed write, even if later writes would succeed")
  void watchEndsAtFailedWrite() throws IOException {
    var failsOnce =
        new OutputStream() {
          private boolean hasFailed;

          @Override
          public void write(int singleByte) throws IOException {
            if (!hasFailed) {
              hasFailed = true;
              throw new IOException("No space left on device");
            }
          }
        };
    // The status is larger than the output's buffers, so the write fails before the flush.
    var group =
        new ClusterStatus.Group(
            "g".repeat(100_000),
            ClusterStatus.GroupState.UNAVAILABLE,
            false,
            3,
            List.of(),
            List.of(),
            false);
    var cluster =
        new ClusterStatus(
            Instant.EPOCH,
            "n1",
            List.of(),
            List.of(group, group),
            List.of(),
            false,
            List.of(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            List.of());
    var status = AdminJson.tree(cluster).toString();
    try (var server = StubServer.start(() -> 200, status)) {
      var watch =
          Shell.run(failsOnce, "ctl", "-e", server.endpoint(), "watch", "-n", "2", "-i", "50");
      assertThat(watch.exits(ExitCode.NO_OUTPUT).err()).contains("No space left");
    }
  }
}
