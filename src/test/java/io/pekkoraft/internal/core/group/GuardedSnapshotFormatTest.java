package io.pekkoraft.internal.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.SumMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GuardedSnapshotFormatTest {
  private static final long FROZEN_STATE = -1;

  /** Records the states that its snapshot format writes and releases. */
  private static final class FreezingMachine extends SumMachine {
    private final List<Long> written = new ArrayList<>();
    private final List<Long> released = new ArrayList<>();

    @Override
    public SnapshotFormat<Long> snapshotFormat(Serialization serialization) {
      return new SnapshotFormat<>() {
        @Override
        public Long freeze(Long sum) {
          return FROZEN_STATE;
        }

        @Override
        public void write(Long frozen, OutputStream out) throws IOException {
          written.add(frozen);
          new DataOutputStream(out).writeLong(frozen);
        }

        @Override
        public Long read(InputStream in) throws IOException {
          return new DataInputStream(in).readLong();
        }

        @Override
        public void release(Long frozen) {
          released.add(frozen);
        }
      };
    }
  }

  @Test
  @DisplayName(
      "the initial test of a snapshot format freezes the empty state, writes the frozen state and"
          + " releases it")
  void freezesEmptyState() {
    var kit = ActorTestKit.create();
    try {
      var machine = new FreezingMachine();

      GuardedSnapshotFormat.of(kit.system(), machine);

      assertThat(machine.written).containsExactly(FROZEN_STATE);
      assertThat(machine.released).containsExactly(FROZEN_STATE);
    } finally {
      kit.shutdownTestKit();
    }
  }
}
