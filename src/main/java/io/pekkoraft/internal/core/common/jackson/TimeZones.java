package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes Jackson write the zone of a {@code ZonedDateTime}, unless the application has chosen a
 * format. With {@code WRITE_DATES_WITH_ZONE_ID}, Jackson ignores the application's format when it
 * writes, but expects that format when it reads.
 */
public final class TimeZones extends NopAnnotationIntrospector {
  TimeZones() {}

  /** Enables the feature, unless a module of the application then cannot read what it writes. */
  public static void writeZoneIds(ObjectMapper mapper) {
    var feature = SerializationFeature.WRITE_DATES_WITH_ZONE_ID;
    try {
      var sample = Instant.EPOCH.atZone(ZoneId.of("UTC"));
      mapper.readValue(mapper.writer(feature).writeValueAsBytes(sample), ZonedDateTime.class);
      mapper.enable(feature);
    } catch (IOException | RuntimeException hasOwnFormat) {
      mapper.disable(feature);
    }
  }

  /** Replaces the zone of a time, if that zone has a fixed offset like "UTC", with the offset. */
  public static Object normalized(Object value) {
    return value instanceof ZonedDateTime time
        ? time.withZoneSameInstant(time.getZone().normalized())
        : value;
  }

  /** Returns true if the format reads a time of this class in UTC back with another zone. */
  static boolean losesUtc(JsonFormat.Value format, Class<?> type) {
    if (!format.hasPattern() || !format.hasTimeZone()) {
      return false;
    }
    var adjusts = format.getFeature(JsonFormat.Feature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
    return !Boolean.TRUE.equals(adjusts)
        && (type == ZonedDateTime.class
            || !format.getTimeZone().toZoneId().normalized().equals(ZoneOffset.UTC));
  }

  /**
   * Disables the feature for a property with a pattern, unless its annotation enables it.
   *
   * <p>If the format converts to UTC, the value is read with {@code ZoneOffset.UTC}, as {@code
   * jackson-cbor} reads it. Release 0.4.0 could store a format with the shape {@code STRING} or
   * with a zone id, so those keep the zone with which that release read them.
   */
  @Override
  public JsonFormat.@Nullable Value findFormat(Annotated annotated) {
    var format = annotated.getAnnotation(JsonFormat.class);
    if (format == null || format.pattern().isEmpty()) {
      return null;
    }
    var value =
        JsonFormat.Value.empty().withoutFeature(JsonFormat.Feature.WRITE_DATES_WITH_ZONE_ID);
    return Set.of("UTC", "GMT", "Z").contains(format.timezone())
            && format.shape() != JsonFormat.Shape.STRING
            && !format.pattern().contains("VV")
        ? value.withFeature(JsonFormat.Feature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
        : value;
  }
}
