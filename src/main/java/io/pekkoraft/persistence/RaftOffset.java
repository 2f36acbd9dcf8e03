package io.pekkoraft.persistence;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Arrays;
import java.util.Base64;
import org.apache.pekko.annotation.InternalApi;
import org.apache.pekko.persistence.query.Offset;
import org.jspecify.annotations.Nullable;

/**
 * How far a query by tag or by slices has read in each of its groups. Its length depends only on
 * the number of these groups: the text has 248 characters for 16 groups.
 *
 * <p>Pekko Projection and Jackson store it as it is. Elsewhere, store {@link #toString} and read it
 * with {@link #parse}. Offsets are immutable and have no order.
 */
public final class RaftOffset extends Offset {
  private final byte[] bytes;

  /** Internal API. */
  @InternalApi
  public RaftOffset(byte[] bytes) {
    this.bytes = bytes.clone();
  }

  /**
   * Reads the result of {@link #toString}. A query checks whether the offset is its own.
   *
   * @throws IllegalArgumentException if the text is not base64
   */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static RaftOffset parse(String text) {
    return new RaftOffset(Base64.getDecoder().decode(text));
  }

  /** Internal API. */
  @InternalApi
  public byte[] toBytes() {
    return bytes.clone();
  }

  /** The offset in base64, as in Pekko Projection's table. */
  @JsonValue
  @Override
  public String toString() {
    return Base64.getEncoder().encodeToString(bytes);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof RaftOffset offset && Arrays.equals(bytes, offset.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }
}
