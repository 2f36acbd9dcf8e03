package io.pekkoraft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PlacementCommandsTest {
  @Test
  @DisplayName("if the progress of a drain can't be read, the outcome is unknown")
  void unknownProgress() throws IOException {
    // The server accepts the drain request, and then refuses the request for the progress.
    var statuses = List.of(200, 503).iterator();
    var content =
        """
        {"status": STATUS, "detail": "status STATUS",
         "stores": [{"node": "n1", "state": "draining", "replicas": 1}]}
        """;
    try (var server = StubServer.start(statuses::next, content)) {
      var drain = Shell.run("ctl", "-e", server.endpoint(), "drain", "n1");
      assertThat(drain.exits(ExitCode.UNKNOWN).err()).contains("progress is unknown", "status 503");
    }
  }
}
