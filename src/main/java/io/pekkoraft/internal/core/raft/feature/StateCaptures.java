package io.pekkoraft.internal.core.raft.feature;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.raft.protocol.CaptureState;
import io.pekkoraft.internal.core.raft.rules.apply.MutationCheck;
import java.util.Optional;
import org.apache.pekko.Done;
import org.jspecify.annotations.NullMarked;

/**
 * Answers {@link CaptureState} with a frozen state. It runs like a query handler, so the rules for
 * the consistency of reads and for quarantined states apply.
 */
@NullMarked
record StateCaptures(SnapshotFormat<Object> format, MutationCheck mutations) {
  Done capture(CaptureState query, Object state, LogIndex index) {
    Optional<String> mutation = mutations.found();
    if (mutation.isPresent()) {
      throw new CommandRefused(
          CommandRefused.Reason.NO_LOCAL_STATE,
          "The state is not handed out, because it would change while it is read. "
              + mutation.get());
    }
    Object frozen;
    try {
      frozen = ApplicationCode.call(() -> format.freeze(state));
    } catch (ApplicationFailure e) {
      throw new CommandFailed("SnapshotFormat.freeze failed: " + e.getMessage(), e);
    }
    query.receiver().accept(new CaptureState.Captured(frozen, index, () -> format.release(frozen)));
    return Done.done();
  }
}
