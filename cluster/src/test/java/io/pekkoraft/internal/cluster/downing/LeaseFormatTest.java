package io.pekkoraft.internal.cluster.downing;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Findings;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Link;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.cluster.downing.rules.LeaseQuorum;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LeaseFormatTest {
  @Test
  @DisplayName("each message matches its golden file, and is read back")
  void goldenFiles() {
    var findings =
        new Findings(List.of(1L), List.of(2L), List.of(3L), List.of(4L), List.of(new Link(5, 6)));
    Map.of(
            "lease/renewal/1",
                new Renewal(
                    "t",
                    new NodeIncarnation("pekko://a@h:1", -1),
                    2,
                    3,
                    4,
                    true,
                    5,
                    List.of(6L),
                    List.of(7L)),
            "lease/grant/1",
                new Grant("t", 1, 2, 3, 4, 5, 6, new LeaseQuorum(List.of(1), List.of(2)), findings))
        .forEach((name, message) ->
            assertThat(LeaseFormat.read(GoldenFile.matching(name, LeaseFormat.write(message))))
                .isEqualTo(message));
  }
}
