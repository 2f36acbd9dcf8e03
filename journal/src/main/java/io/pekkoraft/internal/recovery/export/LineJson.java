package io.pekkoraft.internal.recovery.export;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializerBase;
import io.pekkoraft.internal.core.common.values.RecordJson;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;

/**
 * Configures the Jackson mapper that converts an {@link ExportLine} to and from JSON. A field whose
 * value is an empty {@code Optional} is omitted.
 */
public final class LineJson {
  private LineJson() {}

  public static JsonMapper.Builder builder() {
    return RecordJson.builder()
        .defaultPropertyInclusion(JsonInclude.Value.construct(Include.NON_ABSENT, Include.ALWAYS))
        .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
        .addModule(new SimpleModule().addSerializer(Instant.class, new Time()));
  }

  /**
   * Writes an instant with exactly three fractional digits, so that timestamps can be compared as
   * text.
   */
  private static final class Time extends ToStringSerializerBase {
    private static final DateTimeFormatter MILLIS =
        new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    Time() {
      super(Instant.class);
    }

    @Override
    public String valueToString(Object time) {
      return MILLIS.format((Instant) time);
    }
  }
}
