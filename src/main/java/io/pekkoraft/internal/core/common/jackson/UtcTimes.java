package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.Temporal;
import org.jspecify.annotations.Nullable;

/**
 * Writes a time in UTC as a timestamp if its {@code @JsonFormat} would convert it to another zone.
 * With {@code timezone = "Europe/Berlin"}, for example, such a time has the same text as a time in
 * Berlin, and only the latter is read back from that text. Jackson accepts a timestamp under any
 * pattern, and reads it in UTC.
 */
final class UtcTimes extends BeanSerializerModifier {
  @Override
  @SuppressWarnings("unchecked") // Both classes implement Temporal.
  public JsonSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription bean, JsonSerializer<?> original) {
    var type = bean.getBeanClass();
    return (type == ZonedDateTime.class || type == OffsetDateTime.class)
            && original.getClass().getName().startsWith("com.fasterxml.jackson.")
        ? new Writer((JsonSerializer<Temporal>) original, type, /* isConverted= */ false)
        : original;
  }

  private static final class Writer extends JsonSerializer<Temporal>
      implements ContextualSerializer {
    private final JsonSerializer<Temporal> original;
    private final Class<?> type;
    private final boolean isConverted;

    Writer(JsonSerializer<Temporal> original, Class<?> type, boolean isConverted) {
      this.original = original;
      this.type = type;
      this.isConverted = isConverted;
    }

    @Override
    @SuppressWarnings("unchecked") // The serializer is still for the same class.
    public JsonSerializer<?> createContextual(
        SerializerProvider provider, @Nullable BeanProperty property) throws JsonMappingException {
      var formatted = provider.handlePrimaryContextualization(original, property);
      return property != null
              && property.getAnnotation(JsonDeserialize.class) == null
              && TimeZones.losesUtc(property.findPropertyFormat(provider.getConfig(), type), type)
          ? new Writer((JsonSerializer<Temporal>) formatted, type, /* isConverted= */ true)
          : formatted;
    }

    @Override
    public void serialize(Temporal time, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      if (isConverted && ZoneId.from(time).equals(ZoneOffset.UTC)) {
        var instant = Instant.from(time);
        out.writeNumber(
            BigDecimal.valueOf(instant.getNano(), 9)
                .add(BigDecimal.valueOf(instant.getEpochSecond())));
      } else {
        original.serialize(time, out, provider);
      }
    }

    @Override
    public void serializeWithType(
        Temporal time, JsonGenerator out, SerializerProvider provider, TypeSerializer ids)
        throws IOException {
      original.serializeWithType(time, out, provider, ids);
    }
  }
}
