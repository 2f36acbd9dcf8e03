package io.pekkoraft.internal.cluster.downing;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Serializes and deserializes a {@link LeaseMessage} as JSON. The nodes exchange these messages to
 * renew their right to stay in the Pekko Cluster.
 */
final class LeaseFormat {
  private static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  private LeaseFormat() {}

  static byte[] write(LeaseMessage message) {
    try {
      return JSON.writeValueAsBytes(message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static LeaseMessage read(byte[] bytes) {
    try {
      return JSON.readValue(bytes, LeaseMessage.class);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
