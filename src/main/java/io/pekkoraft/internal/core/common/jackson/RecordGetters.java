package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a record's unannotated getters, such as {@code getOpenJobs()}, only if the reader may need
 * them. By default, Jackson treats every such method as a property. It may throw an exception, and
 * if it returns a collection, Jackson tries to fill that collection during deserialization.
 *
 * <p>The reader may need a getter that is the type id or from which the subtype is deduced, and
 * every getter if the application reads the record with its own code. Either the record or the
 * property that holds it can declare this.
 */
final class RecordGetters extends BeanSerializerModifier {
  private final ApplicationMapper application;

  RecordGetters(ApplicationMapper application) {
    this.application = application;
  }

  @Override
  public List<BeanPropertyWriter> changeProperties(
      SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> writers) {
    var getters = unannotatedGetters(bean);
    var ofClass =
        new Need(
            bean.getBeanClass(),
            bean.getClassAnnotations().get(JsonTypeInfo.class),
            !getters.isEmpty() && application.hasOwnReaderOfRecord(bean.getType()));
    var result = new ArrayList<BeanPropertyWriter>();
    for (var writer : writers) {
      if (getters.contains(writer.getName())) {
        result.add(new Getter(writer, writer.getFullName(), ofClass.includes(writer)));
      } else {
        var ofProperty = needOf(config, writer);
        result.add(
            ofProperty == null ? writer : new Holder(writer, writer.getFullName(), ofProperty));
      }
    }
    return result;
  }

  private static List<String> unannotatedGetters(BeanDescription bean) {
    if (!bean.getBeanClass().isRecord()) {
      return List.of();
    }
    var components =
        Arrays.stream(bean.getBeanClass().getRecordComponents())
            .map(RecordComponent::getName)
            .toList();
    return bean.findProperties().stream()
        .filter(it -> !components.contains(it.getInternalName()))
        .filter(it -> !it.hasConstructorParameter() && !it.isExplicitlyIncluded())
        .map(BeanPropertyDefinition::getName)
        .toList();
  }

  private static @Nullable Need needOf(SerializationConfig config, BeanPropertyWriter property) {
    var member = property.getMember();
    if (property.getClass() != BeanPropertyWriter.class || member == null) {
      return null;
    }
    var annotations = config.getAnnotationIntrospector();
    var typeInfo = member.getAnnotation(JsonTypeInfo.class);
    var hasOwnReader =
        annotations.findDeserializer(member) != null
            || annotations.findContentDeserializer(member) != null
            || annotations.findDeserializationConverter(member) != null
            || annotations.findDeserializationContentConverter(member) != null;
    return typeInfo == null && !hasOwnReader
        ? null
        : new Need(innermost(property.getType()).getRawClass(), typeInfo, hasOwnReader);
  }

  private static JavaType innermost(JavaType type) {
    return type.getContentType() == null ? type : innermost(type.getContentType());
  }

  /** Describes which getters the reader needs of the records that are instances of {@code type}. */
  private record Need(Class<?> type, @Nullable JsonTypeInfo typeInfo, boolean hasOwnReader) {
    boolean includes(BeanPropertyWriter getter) {
      if (hasOwnReader || typeInfo == null) {
        return hasOwnReader;
      }
      return typeInfo.use() == JsonTypeInfo.Id.DEDUCTION
          ? !getter.getType().isContainerType()
          : typeInfo.include() == JsonTypeInfo.As.EXISTING_PROPERTY
              && typeInfo.property().equals(getter.getName());
    }
  }

  /** Writes a property, and meanwhile tells the records in it which getters its reader needs. */
  private static final class Holder extends BeanPropertyWriter {
    private final Need need;

    Holder(BeanPropertyWriter original, PropertyName name, Need need) {
      super(original, name);
      this.need = need;
    }

    @Override
    protected BeanPropertyWriter _new(PropertyName name) {
      return new Holder(this, name, need);
    }

    @Override
    public void serializeAsField(Object bean, JsonGenerator out, SerializerProvider provider)
        throws Exception {
      var outer = provider.getAttribute(Need.class);
      provider.setAttribute(Need.class, need);
      super.serializeAsField(bean, out, provider);
      provider.setAttribute(Need.class, outer);
    }
  }

  /** Writes an unannotated getter of a record if it is needed and does not throw. */
  static final class Getter extends BeanPropertyWriter {
    private final boolean isAlwaysNeeded;

    private Getter(BeanPropertyWriter original, PropertyName name, boolean isAlwaysNeeded) {
      super(original, name);
      this.isAlwaysNeeded = isAlwaysNeeded;
    }

    boolean isAlwaysNeeded() {
      return isAlwaysNeeded;
    }

    @Override
    protected BeanPropertyWriter _new(PropertyName name) {
      return new Getter(this, name, isAlwaysNeeded);
    }

    /** Returns true, because the getter's result is not part of the record's content. */
    @Override
    public boolean isVirtual() {
      return true;
    }

    /** Keeps Jackson from analyzing the type of a getter that may never be written. */
    @Override
    public boolean hasSerializer() {
      return !isAlwaysNeeded || super.hasSerializer();
    }

    @Override
    public void serializeAsField(Object bean, JsonGenerator out, SerializerProvider provider)
        throws Exception {
      var isNeeded =
          isAlwaysNeeded
              || (provider.getAttribute(Need.class) instanceof Need need
                  && need.type().isInstance(bean)
                  && need.includes(this));
      if (isNeeded && hasResult(bean)) {
        super.serializeAsField(bean, out, provider);
      }
    }

    /** Writes nothing, because the reader of an array knows only the positions of components. */
    @Override
    public void serializeAsElement(Object bean, JsonGenerator out, SerializerProvider provider) {}

    private boolean hasResult(Object bean) throws Exception {
      try {
        get(bean);
        return true;
      } catch (InvocationTargetException e) {
        if (e.getCause() instanceof RuntimeException) {
          return false;
        }
        throw e;
      }
    }
  }
}
