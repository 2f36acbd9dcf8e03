package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Sha256;
import java.util.HexFormat;

/**
 * A value, such as an event, a snapshot or a durable state, in the form in which Pekko
 * Serialization has serialized it.
 */
public record Payload(int serializerId, String manifest, Bytes bytes) {
  /** Returns the SHA-256 hash of the serialized bytes, as hexadecimal digits. */
  public String sha256() {
    var digest = Sha256.newDigest();
    digest.update(bytes.buffer());
    return HexFormat.of().formatHex(digest.digest());
  }
}
