package io.pekkoraft.internal.core.common.clock;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.ops.adminapi.AdminJson;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ClockReportFormatTest {
  @Test
  @DisplayName("a report keeps the field names that other nodes expect")
  void reportFormat() {
    var json =
        """
        {"wallMicros":1,"lines":{"line":{"offset":2,"since":3,"certainSince":4,"start":5},
        "previous":null,"onProbation":{"offset":6,"since":7,"certainSince":8,"start":9},
        "refutation":{"number":10,"stretch":{"firstMillis":11,"lastMillis":12}}}}
        """
            .getBytes(StandardCharsets.UTF_8);

    var written = AdminJson.write(AdminJson.read(json, ClusterClock.Report.class));

    assertThat(AdminJson.read(written, Object.class)).isEqualTo(AdminJson.read(json, Object.class));
  }
}
