package io.pekkoraft.internal.admin.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.backup.BackupInfo;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** The JSON of manifests, of descriptions of backups, and of requests between nodes. */
public final class BackupJson {
  /** Ignores unknown fields, because a newer version of the library may have added some. */
  private static final ObjectMapper JSON =
      new ObjectMapper()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(SerializationFeature.INDENT_OUTPUT);

  /** A {@link BackupInfo} whose time is text. */
  record Info(
      String id,
      String time,
      long bytes,
      String location,
      int entityGroups,
      List<String> plainGroups) {

    Info {
      Objects.requireNonNull(id, "id is missing");
      Instant.parse(time);
      Objects.requireNonNull(location, "location is missing");
      plainGroups = List.copyOf(plainGroups);
    }

    static Info of(BackupInfo info) {
      return new Info(
          info.id(),
          info.time().toString(),
          info.bytes(),
          info.location(),
          info.entityGroups(),
          info.plainGroups());
    }

    BackupInfo toInfo() {
      return new BackupInfo(id, Instant.parse(time), bytes, location, entityGroups, plainGroups);
    }
  }

  private BackupJson() {}

  public static ObjectNode toJson(BackupInfo info) {
    return JSON.valueToTree(Info.of(info));
  }

  /**
   * @throws IllegalArgumentException if the bytes do not describe a backup
   */
  public static BackupInfo parseInfo(byte[] json) {
    return read(json, Info.class).toInfo();
  }

  static byte[] write(Object value) {
    try {
      return JSON.writeValueAsBytes(value);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  static <T> T read(byte[] json, Class<T> type) {
    try {
      return Optional.ofNullable(JSON.readValue(json, type))
          .orElseThrow(() -> new IOException("The JSON is null."));
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
