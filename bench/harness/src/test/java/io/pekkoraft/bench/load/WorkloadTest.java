package io.pekkoraft.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.pekkoraft.bench.load.Workload.Caller;
import io.pekkoraft.bench.load.Workload.Operation;
import io.pekkoraft.bench.load.Workload.Variant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WorkloadTest {
  @Test
  void theWordsOfANameMayHaveAnyOrder() {
    var workload = Workload.parse("write-slow-16k-client-64");

    assertThat(workload)
        .isEqualTo(new Workload(Operation.WRITE, 64, Caller.CLIENT, 16_384, Variant.SLOW))
        .hasToString("write-64-client-16k-slow");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "put", "write-0", "write-4b", "write-slow-disk", "read-slow", "start-client"})
  void aNameThatDescribesNoCaseIsRefused(String name) {
    assertThatIllegalArgumentException().isThrownBy(() -> Workload.parse(name));
  }
}
