package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.impl.PropertyValueBuffer;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a stored object that has a field which its class does not know, and also lacks a field
 * that the class declares. That is how a renamed field looks, whose value Jackson would silently
 * replace with 0 or null.
 *
 * <p>Two cases need more evidence, because unchanged or merely reduced classes have them too. A
 * field that {@code @JsonInclude} may omit counts as lacking only if it could be read from an
 * unknown field's value. A stored name that the class has only as a getter counts as unknown only
 * if the getter no longer returns the stored value.
 *
 * <p>Recording the fields of every object would slow down each read. A read therefore only notices
 * whether any field was unknown. If so, the data is read again with a {@linkplain #checkingCopyOf
 * checking mapper}. So is all data with a {@code @JsonUnwrapped} property, whose unknown fields
 * Jackson does not report.
 */
public final class RenamedFields {
  /** Counts the thread's unknown fields, which is cheaper than binding a value for each read. */
  private static final ThreadLocal<long[]> UNKNOWN_COUNT =
      ThreadLocal.withInitial(() -> new long[1]);

  private RenamedFields() {}

  /**
   * Returns the result of {@code read}.
   *
   * @param read reads the data with a mapper that has {@link PlainValuesModule}
   * @param check reads the same data with the {@linkplain #checkingCopyOf checking copy}
   * @throws AmbiguousDataException if a field appears to have been renamed
   */
  public static <T extends @Nullable Object, X extends Exception> T read(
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
            if (!names.isForeign(name) && !mayBeFormerField(name, in.currentToken(), names)) {
              return false;
            }
            UNKNOWN_COUNT.get()[0]++;
            return RenameDetector.recordUnknown(name, in, context);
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
            if (hasUnwrappedProperty(config, bean)) {
              builder.setValueInstantiator(new CountingAsUnknown(builder.getValueInstantiator()));
            }
            return builder;
          }
        });
    context.insertAnnotationIntrospector(
        new NopAnnotationIntrospector() {
          // Disables ignoreUnknown on a property, for the same reason as on a class.
          @Override
          public JsonIgnoreProperties.Value findPropertyIgnoralByName(
              MapperConfig<?> config, Annotated annotated) {
            var ignored = annotated.getAnnotation(JsonIgnoreProperties.class);
            return ignored != null
                    && ignored.ignoreUnknown()
                    && annotated instanceof AnnotatedMember
                    && config instanceof DeserializationConfig reading
                    && !reading.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                ? JsonIgnoreProperties.Value.from(ignored).withoutIgnoreUnknown().withoutMerge()
                : JsonIgnoreProperties.Value.empty();
          }
        });
  }

  private static boolean hasUnwrappedProperty(DeserializationConfig config, BeanDescription bean) {
    return Stream.of(bean.getClassInfo().fields(), bean.getClassInfo().memberMethods())
        .flatMap(members -> StreamSupport.stream(members.spliterator(), false))
        .anyMatch(
            it -> config.getAnnotationIntrospector().findUnwrappingNameTransformer(it) != null);
  }

  /** Counts an unknown field for each object that it creates, so that the object is checked. */
  private static final class CountingAsUnknown extends ValueInstantiator.Delegating {
    CountingAsUnknown(ValueInstantiator original) {
      super(original);
    }

    @Override
    public Object createUsingDefault(DeserializationContext context) throws IOException {
      UNKNOWN_COUNT.get()[0]++;
      return super.createUsingDefault(context);
    }

    @Override
    public Object createFromObjectWith(
        DeserializationContext context,
        SettableBeanProperty[] properties,
        PropertyValueBuffer values)
        throws IOException {
      UNKNOWN_COUNT.get()[0]++;
      return super.createFromObjectWith(context, properties, values);
    }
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
                ? new RenameDetector(
                    original, written, mapper, bean.findAnySetterAccessor() != null)
                : original;
          }
        });
    return mapper.copy().registerModule(module);
  }
}
