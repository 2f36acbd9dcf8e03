package io.pekkoraft.internal.store.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.pekkoraft.internal.core.common.util.Invariant;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LiveDatabaseTest {
  @Test
  @DisplayName("a change without the replica's lock changes nothing, and ends the database's use")
  void changeWithoutLock() {
    var lock = new Object();
    var latch = new FailureLatch();
    var toldToPeer = new ArrayList<StoreException>();
    latch.onFailure(toldToPeer::add);
    var liveDatabase = new LiveDatabase(1, Path.of("unused"), /* database= */ null, latch, lock);

    assertThatThrownBy(() -> liveDatabase.change(database -> fail("It has changed the database.")))
        .hasCauseInstanceOf(Invariant.Violation.class);

    assertThat(toldToPeer).singleElement().asString().contains("must hold the monitor");
    synchronized (lock) {
      assertThatThrownBy(() -> liveDatabase.change(database -> {}))
          .isInstanceOf(StoreException.class);
    }
  }
}
