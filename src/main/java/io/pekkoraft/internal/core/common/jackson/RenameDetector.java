package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads an object for the checking mapper of {@link RenamedFields}, and throws if one of its fields
 * appears to have been renamed.
 */
final class RenameDetector extends DelegatingDeserializer {
  private static final ScopedValue<Reading> READING = ScopedValue.newInstance();

  private final WrittenFields written;
  private final ObjectMapper mapper;
  private final boolean hasAnySetter;

  /** An unwrapped object shares its fields with the enclosing object, which checks all of them. */
  private boolean isUnwrapped;

  /** The name of the type id that the property which holds the object declares. */
  private String typeId = "";

  /** What is known about the fields of one object that is being read. */
  private static final class Reading {
    final List<BeanDeserializerBase> readers = new ArrayList<>();
    final Map<String, JsonNode> unknown = new LinkedHashMap<>();
    private boolean hasUnwrapped;

    /** Jackson offers the same fields to each unwrapped object, so any of them may know a field. */
    void addUnwrapped(Reading inner) {
      readers.addAll(inner.readers);
      if (hasUnwrapped) {
        unknown.keySet().retainAll(inner.unknown.keySet());
      } else {
        unknown.putAll(inner.unknown);
      }
      hasUnwrapped = true;
    }

    /** Returns the property that has this name or alias. */
    Optional<SettableBeanProperty> property(String name) {
      return readers.stream().flatMap(it -> Stream.ofNullable(it.findProperty(name))).findFirst();
    }
  }

  RenameDetector(
      JsonDeserializer<?> original,
      WrittenFields written,
      ObjectMapper mapper,
      boolean hasAnySetter) {
    super(original);
    this.written = written;
    this.mapper = mapper;
    this.hasAnySetter = hasAnySetter;
  }

  /** Consumes the value of an unknown field and returns true, if a checking mapper is reading. */
  static boolean recordUnknown(String name, JsonParser in, DeserializationContext context)
      throws IOException {
    if (READING.isBound()) {
      READING.get().unknown.put(name, context.readTree(in));
    }
    return READING.isBound();
  }

  @Override
  protected RenameDetector newDelegatingInstance(JsonDeserializer<?> original) {
    var copy = new RenameDetector(original, written, mapper, hasAnySetter);
    copy.isUnwrapped = isUnwrapped;
    copy.typeId = typeId;
    return copy;
  }

  @Override
  public JsonDeserializer<?> createContextual(
      DeserializationContext context, @Nullable BeanProperty property) throws JsonMappingException {
    var type = context.constructType(handledType());
    var copy =
        newDelegatingInstance(context.handleSecondaryContextualization(_delegatee, property, type));
    var typeInfo = property == null ? null : property.getAnnotation(JsonTypeInfo.class);
    copy.typeId = typeInfo == null ? "" : typeInfo.property();
    return copy;
  }

  @Override
  public JsonDeserializer<Object> unwrappingDeserializer(NameTransformer prefix) {
    var unwrapping = _delegatee.unwrappingDeserializer(prefix);
    if (unwrapping.equals(_delegatee) || !(unwrapping instanceof BeanDeserializerBase bean)) {
      return this;
    }
    var copy = newDelegatingInstance(bean.withIgnoreAllUnknown(false));
    copy.isUnwrapped = true;
    return copy;
  }

  @Override
  public @Nullable Object deserialize(JsonParser in, DeserializationContext context)
      throws IOException {
    var recorder = new NameRecorder(in);
    var reading = new Reading();
    if (_delegatee instanceof BeanDeserializerBase bean) {
      reading.readers.add(bean);
    }
    var value =
        ScopedValue.where(READING, reading).call(() -> super.deserialize(recorder, context));
    reading.unknown.keySet().removeIf(it -> hasAnySetter || it.equals(typeId));
    if (isUnwrapped && READING.isBound()) {
      READING.get().addUnwrapped(reading);
    } else if (value != null && !isUnwrapped && !reading.unknown.isEmpty()) {
      requireNoRename(value, reading, recorder.names, context);
    }
    return value;
  }

  private void requireNoRename(
      Object value, Reading reading, List<String> stored, DeserializationContext context) {
    var names = written.of(value.getClass());
    var lacking = new LinkedHashSet<>(names.types().keySet());
    stored.forEach(name -> reading.property(name).ifPresent(it -> lacking.remove(it.getName())));
    var former = new LinkedHashSet<String>();
    var missing = new LinkedHashSet<String>();
    for (var property : lacking.stream().flatMap(it -> reading.property(it).stream()).toList()) {
      var field = property.getName();
      reading.unknown.forEach((name, content) -> {
        var fits = names.mayHold(field, content.asToken());
        var isRename =
            names.certain().contains(field)
                ? names.isForeign(name) || (fits && !stillReturns(value, name, content))
                : fits
                    && names.isForeign(name)
                    && !names.recordGetters().contains(name)
                    && canRead(property, content, context);
        if (isRename) {
          former.add(name);
          missing.add(field);
        }
      });
    }
    if (!missing.isEmpty()) {
      throw renamed(value.getClass(), List.copyOf(former), List.copyOf(missing));
    }
  }

  /** Returns false only if the property is known to reject the value. */
  private boolean canRead(
      SettableBeanProperty property, JsonNode content, DeserializationContext context) {
    try (var in = content.traverse(mapper)) {
      in.nextToken();
      property.deserialize(in, context);
      return true;
    } catch (MismatchedInputException _) {
      // An external type id is stored outside the value.
      return property.hasValueTypeDeserializer();
    } catch (IOException | RuntimeException _) {
      return true;
    }
  }

  private boolean stillReturns(Object value, String getter, JsonNode stored) {
    try {
      return stored.equals(mapper.readTree(mapper.writeValueAsBytes(value)).get(getter));
    } catch (IOException getterFails) {
      return false;
    }
  }

  private static AmbiguousDataException renamed(
      Class<?> type, List<String> unknown, List<String> missing) {
    var stored =
        unknown.stream()
            .map(it -> new String(JsonStringEncoder.getInstance().quoteAsString(it)))
            .toList();
    return new AmbiguousDataException(
        String.format(
            Locale.ROOT,
            "The stored data of %s has the unknown fields %s, and lacks the fields %s. If a field"
                + " was renamed, annotate it with its former name, as in @JsonAlias(\"%s\"), or"
                + " write a JacksonMigration. If the stored field is obsolete, annotate the class"
                + " with @JsonIgnoreProperties(\"%4$s\").",
            type.getName(),
            stored,
            missing,
            stored.getFirst()));
  }

  /** Records the field names of the object in which the parser is when the recorder is created. */
  private static final class NameRecorder extends JsonParserDelegate {
    final List<String> names = new ArrayList<>();
    private int depth;

    NameRecorder(JsonParser in) throws IOException {
      super(in);
      if (in.hasToken(JsonToken.FIELD_NAME)) {
        names.add(in.currentName());
      }
    }

    @Override
    public @Nullable JsonToken nextToken() throws IOException {
      var token = delegate.nextToken();
      if (token == JsonToken.FIELD_NAME && depth == 0) {
        names.add(delegate.currentName());
      } else if (token != null) {
        depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
      }
      return token;
    }

    @Override
    public @Nullable String nextFieldName() throws IOException {
      return nextToken() == JsonToken.FIELD_NAME ? currentName() : null;
    }

    @Override
    public @Nullable JsonToken nextValue() throws IOException {
      var token = nextToken();
      return token == JsonToken.FIELD_NAME ? nextToken() : token;
    }

    @Override
    public JsonParser skipChildren() throws IOException {
      if (hasToken(JsonToken.START_OBJECT) || hasToken(JsonToken.START_ARRAY)) {
        depth--;
      }
      return super.skipChildren();
    }
  }
}
