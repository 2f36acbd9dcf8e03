package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Sha256;
import java.util.HexFormat;

/** A value as Pekko Serialization has written it. */
public record Payload(int serializerId, String manifest, Bytes bytes) {
  /** The SHA-256 hash of the bytes, in hexadecimal digits. */
  public String sha256() {
    var digest = Sha256.newDigest();
    digest.update(bytes.buffer());
    return HexFormat.of().formatHex(digest.digest());
  }
}
