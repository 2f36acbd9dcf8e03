package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a stored object that has a field which its class does not know, and also lacks a field
 * that the class declares. That is how a renamed field looks, whose value Jackson would silently
 * replace with 0 or null.
 *
 * <p>Two cases need more evidence, because unchanged or merely reduced classes have them too. A
 * field that {@code @JsonInclude} may omit counts as lacking only if an unknown value of its kind
 * is stored in its place. A stored name that the class has only as a getter counts as unknown only
 * if the getter no longer returns the stored value.
 *
 * <p>Recording the fields of every object would slow down each read. A read therefore only notices
 * whether any field was unknown. If so, the data is read again with a {@linkplain #checkingCopyOf
 * checking mapper}.
 */
public final class RenamedFields {
  /** Counts the thread's unknown fields, which is cheaper than binding a value for each read. */
  private static final ThreadLocal<long[]> UNKNOWN_COUNT =
      ThreadLocal.withInitial(() -> new long[1]);

  /** The unknown fields of the object that a checking mapper is reading. */
  private static final ScopedValue<Map<String, JsonNode>> UNKNOWN = ScopedValue.newInstance();

  private RenamedFields() {}

  /**
   * Returns the result of {@code read}.
   *
   * @param read reads the data with a mapper that has {@link PlainValuesModule}
   * @param check reads the same data with the {@linkplain #checkingCopyOf checking copy}
   * @throws AmbiguousDataException if a field appears to have been renamed
   */
  public static <T, X extends Exception> T read(
      ScopedValue.CallableOp<T, X> read, Callable<?> check) throws X {
    var count = UNKNOWN_COUNT.get();
    var before = count[0];
    var value = read.call();
    if (count[0] != before) {
      try {
        check.call();
      } catch (Exception e) {
        // The first read has succeeded, so any other failure only means that the application's
        // deserializers do not work with the checking mapper.
        var refusal = AmbiguousDataException.in(e);
        if (refusal.isPresent()) {
          throw refusal.get();
        }
      }
    }
    return value;
  }

  static void addTo(Module.SetupContext context, WrittenFields written) {
    context.addDeserializationProblemHandler(
        new DeserializationProblemHandler() {
          @Override
          public boolean handleUnknownProperty(
              DeserializationContext context,
              JsonParser in,
              JsonDeserializer<?> deserializer,
              Object bean,
              String name)
              throws IOException {
            var names = written.of(bean instanceof Class<?> it ? it : bean.getClass());
            if (!isForeign(name, names) && !mayBeFormerField(name, in.currentToken(), names)) {
              return false;
            }
            UNKNOWN_COUNT.get()[0]++;
            if (!UNKNOWN.isBound()) {
              return false;
            }
            UNKNOWN.get().put(name, context.readTree(in));
            return true;
          }
        });
    context.addBeanDeserializerModifier(
        new BeanDeserializerModifier() {
          @Override
          public BeanDeserializerBuilder updateBuilder(
              DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
            // With ignoreUnknown, Jackson would skip the handler above.
            if (!config.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)) {
              builder.setIgnoreUnknownProperties(false);
            }
            return builder;
          }
        });
  }

  /** A class also writes names that it does not read, such as those of getters and type ids. */
  private static boolean isForeign(String name, WrittenFields.Names written) {
    return !name.startsWith("@") && !written.possible().contains(name);
  }

  /** Returns true if the name is that of a getter, and another field could hold its value. */
  private static boolean mayBeFormerField(
      String name, JsonToken token, WrittenFields.Names written) {
    return written.types().containsKey(name)
        && written.certain().stream()
            .anyMatch(it -> !it.equals(name) && written.mayHold(it, token));
  }

  /** Returns a slower copy of a mapper, which throws if a field appears to have been renamed. */
  public static ObjectMapper checkingCopyOf(ObjectMapper mapper) {
    var written = new WrittenFields(mapper);
    var module = new SimpleModule(RenamedFields.class.getName());
    module.setDeserializerModifier(
        new BeanDeserializerModifier() {
          @Override
          public JsonDeserializer<?> modifyDeserializer(
              DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> original) {
            return original instanceof BeanDeserializerBase
                ? new CheckingDeserializer(original, written, mapper)
                : original;
          }
        });
    return mapper.copy().registerModule(module);
  }

  private static final class CheckingDeserializer extends DelegatingDeserializer {
    private final WrittenFields written;
    private final ObjectMapper mapper;

    CheckingDeserializer(JsonDeserializer<?> original, WrittenFields written, ObjectMapper mapper) {
      super(original);
      this.written = written;
      this.mapper = mapper;
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> original) {
      return new CheckingDeserializer(original, written, mapper);
    }

    @Override
    public @Nullable Object deserialize(JsonParser in, DeserializationContext context)
        throws IOException {
      var recorder = new NameRecorder(in);
      var unknown = new LinkedHashMap<String, JsonNode>();
      var value =
          ScopedValue.where(UNKNOWN, unknown).call(() -> super.deserialize(recorder, context));
      if (value != null && !unknown.isEmpty() && _delegatee instanceof BeanDeserializerBase bean) {
        // The lookup resolves aliases.
        var stored =
            recorder.names.stream()
                .map(it -> bean.findProperty(it) == null ? it : bean.findProperty(it).getName())
                .toList();
        var declared = new ArrayList<>(written.of(value.getClass()).types().keySet());
        declared.removeIf(it -> bean.findProperty(it) == null);
        requireNoRename(value, unknown, stored, declared);
      }
      return value;
    }

    private void requireNoRename(
        Object value, Map<String, JsonNode> unknown, List<String> stored, List<String> declared) {
      var names = written.of(value.getClass());
      var former = new LinkedHashSet<String>();
      var missing = new LinkedHashSet<String>();
      for (var field : declared.stream().filter(it -> !stored.contains(it)).toList()) {
        unknown.forEach((name, content) -> {
          var fits = names.mayHold(field, content.asToken());
          var isRename =
              names.certain().contains(field)
                  ? isForeign(name, names) || (fits && !stillReturns(value, name, content))
                  : fits
                      && isForeign(name, names)
                      && !names.recordGetters().contains(name)
                      && countBefore(name, stored, declared)
                          == countBefore(field, declared, stored);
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

    /** Returns the position of a name among the names that both lists have. */
    private static long countBefore(String name, List<String> names, List<String> others) {
      return names.stream().takeWhile(it -> !it.equals(name)).filter(others::contains).count();
    }

    private boolean stillReturns(Object value, String getter, JsonNode stored) {
      try {
        return stored.equals(mapper.readTree(mapper.writeValueAsBytes(value)).get(getter));
      } catch (IOException getterFails) {
        return false;
      }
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
