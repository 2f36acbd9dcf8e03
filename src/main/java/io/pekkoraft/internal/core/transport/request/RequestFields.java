package io.pekkoraft.internal.core.transport.request;

import io.pekkoraft.LogIndex;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The binary form of the fields that precede a command or a query, between nodes and from outside
 * clients. The reading methods throw a {@link RuntimeException} for malformed content.
 */
@NullMarked
public final class RequestFields {
  public static final int SERIAL_NUMBER_BYTES = 3 * Long.BYTES;
  public static final int CONSISTENCY_BYTES = 1 + Long.BYTES;

  private RequestFields() {}

  public static ByteBuffer put(ByteBuffer out, SerialNumber number) {
    return out.putLong(number.session().value())
        .putLong(number.sequence())
        .putLong(number.lowestUnanswered());
  }

  public static SerialNumber readSerialNumber(ByteBuffer in) {
    return new SerialNumber(SessionId.of(in.getLong()), in.getLong(), in.getLong());
  }

  public static ByteBuffer put(ByteBuffer out, ReadConsistency consistency) {
    return switch (consistency) {
      case ReadConsistency.Linearizable _ -> out.put((byte) 0).putLong(0);
      case ReadConsistency.Lease _ -> out.put((byte) 1).putLong(0);
      case ReadConsistency.Follower _ -> out.put((byte) 2).putLong(0);
      // Unlike toNanos, this conversion does not overflow for an age of centuries.
      case ReadConsistency.Stale(var age) ->
          out.put((byte) 3).putLong(TimeUnit.NANOSECONDS.convert(age));
      case ReadConsistency.AtLeast(var index) -> out.put((byte) 4).putLong(index.value());
      case ReadConsistency.Session _ -> out.put((byte) 5).putLong(0);
    };
  }

  public static ReadConsistency readConsistency(ByteBuffer in) {
    var kind = in.get();
    var value = in.getLong();
    return switch (kind) {
      case 0 -> ReadConsistency.linearizable();
      case 1 -> ReadConsistency.lease();
      case 2 -> ReadConsistency.follower();
      case 3 -> ReadConsistency.stale(Duration.ofNanos(value));
      case 4 -> ReadConsistency.atLeast(LogIndex.of(value));
      case 5 -> ReadConsistency.session();
      default -> throw new IllegalArgumentException("Unknown consistency " + kind + ".");
    };
  }
}
