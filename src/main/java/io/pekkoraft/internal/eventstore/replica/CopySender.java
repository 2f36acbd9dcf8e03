package io.pekkoraft.internal.eventstore.replica;

import io.pekkoraft.internal.eventstore.replica.CopyPart.Position;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * Reads the parts of a replica's copies, at the node's rate for copies. For one thread at a time.
 */
final class CopySender {
  private final ReplicaBinding source;
  private final IntConsumer throttle;

  /** How much may be read without a pause, because the writes have added as much. */
  private long credit;

  /** Where the last part that was sent leads. */
  private Position sentTo = Position.START;

  private boolean isWorthReadingAhead;
  private Optional<Read> ahead = Optional.empty();

  private record Read(CopyPart part, Position to) {}

  CopySender(ReplicaBinding source, IntConsumer throttle) {
    this.source = source;
    this.throttle = throttle;
  }

  /**
   * @param from empty for a part without data, which asks for the receiver's position
   */
  CopyPart next(Optional<Position> from, int newBytes) {
    var prepared = ahead.filter(it -> from.equals(Optional.of(it.part().from())));
    if (prepared.isPresent() || from.isEmpty()) {
      forget();
    }
    var next = prepared.orElseGet(() -> read(from, newBytes));
    // Several receivers take turns, and keep this node busy as they are.
    isWorthReadingAhead =
        from.equals(Optional.of(sentTo)) && !next.part().pages().isEmpty() && !next.part().isLast();
    sentTo = next.to();
    return next.part();
  }

  /**
   * Reads the following part while the last one travels. A part that begins or ends a copy is not
   * kept: the first needs the batches after it, and the last must not be older than its checkpoint.
   */
  void readAhead(int newBytes) {
    if (isWorthReadingAhead) {
      ahead =
          Optional.of(read(Optional.of(sentTo), newBytes))
              .filter(it -> it.part().from().equals(sentTo) && !it.part().isLast());
    }
  }

  void forget() {
    ahead = Optional.empty();
  }

  private Read read(Optional<Position> from, int newBytes) {
    ReplicaCopy copy;
    CopyPart part;
    try (var view = source.pin()) {
      copy = new ReplicaCopy(view);
      from.ifPresent(it -> copy.readAfter(source.replica().name(), it, newBytes));
      part = copy.toPart(source.database().ranges().sizeOf(view.stored().range()));
    }
    // Pauses after the view is closed, so that neither compactions nor erasures wait for it.
    credit = from.isEmpty() ? 0 : credit - copy.gainedBytes();
    if (credit < 0) {
      throttle.accept((int) -credit);
      credit = 0;
    }
    return new Read(part, copy.position());
  }
}
