package io.pekkoraft.internal.core.common.pekko;

import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Source;

/** Replaces methods of Pekko's Java API for streams that differ between Pekko 1 and Pekko 2. */
public final class PortableSources {
  private PortableSources() {}

  /** Creates a source for each materialization, like {@code Source.fromMaterializer}. */
  public static <T> Source<T, NotUsed> fromAttributes(
      Function<Attributes, Source<T, NotUsed>> factory) {
    return org.apache.pekko.stream.scaladsl.Source.<T, NotUsed>fromMaterializer(
            (materializer, attributes) -> factory.apply(attributes).asScala())
        .mapMaterializedValue(_ -> NotUsed.getInstance())
        .asJava();
  }
}
