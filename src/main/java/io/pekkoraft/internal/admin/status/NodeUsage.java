package io.pekkoraft.internal.admin.status;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import io.pekkoraft.status.ClusterStatus.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/**
 * What only a node itself knows, and tells another node on request. Unlike a {@code NodeReport}, it
 * changes all the time, so it is not gossiped. Unknown fields are ignored, so that nodes of
 * different versions can read it.
 */
record NodeUsage(Optional<Disk> disk, TrafficWindow.Recent traffic) {
  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .addModule(new Jdk8Module())
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .build();

  byte[] encode() {
    try {
      return JSON.writeValueAsBytes(this);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static NodeUsage decode(byte[] bytes) {
    try {
      return JSON.readValue(bytes, NodeUsage.class);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
