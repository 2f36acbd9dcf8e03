package io.pekkoraft.internal.plugin.query;

import io.pekkoraft.persistence.RaftOffset;
import java.util.Locale;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * Serializes a {@link RaftOffset}. Pekko Projection stores "identifier:manifest" in a column of 4
 * characters, and the bytes in base64.
 */
public final class OffsetSerializer extends SerializerWithStringManifest {
  private static final String MAX_LENGTH = "pekko-raft.persistence.query.max-offset-length";

  private final int identifier;
  private final int maxLength;

  public OffsetSerializer(ExtendedActorSystem system) {
    var config = system.settings().config();
    identifier =
        config.getInt("pekko.actor.serialization-identifiers.\"" + getClass().getName() + "\"");
    maxLength = config.getInt(MAX_LENGTH);
  }

  @Override
  public int identifier() {
    return identifier;
  }

  @Override
  public String manifest(Object offset) {
    return "R";
  }

  @Override
  public byte[] toBinary(Object offset) {
    var length = offset.toString().length();
    if (length > maxLength) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "The offsets of this query have %d characters, but the offset table takes %d. Use"
                  + " eventsBySlices with ranges of at most %d groups each, or widen the column"
                  + " current_offset and set %s = %d.",
              length,
              maxLength,
              OffsetCursor.groupsThatFit(maxLength),
              MAX_LENGTH,
              length));
    }
    return ((RaftOffset) offset).toBytes();
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) {
    return new RaftOffset(bytes);
  }
}
