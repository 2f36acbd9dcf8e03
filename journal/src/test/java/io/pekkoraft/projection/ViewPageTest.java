package io.pekkoraft.projection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

class ViewPageTest {
  @Test
  @DisplayName("neither a page nor a query prints its token, which reveals a further row")
  void hidesToken() {
    var rows = List.of(new ViewRow<>("first", 1L));
    var token = "c2Vjb25k";

    assertThat(
            List.of(
                new io.pekkoraft.projection.javadsl.ViewPage<>(rows, Optional.of(token)),
                new io.pekkoraft.projection.scaladsl.ViewPage<>(
                    CollectionConverters.asScala(rows).toList(), Option.apply(token)),
                View.of("sums", Long.class).byKey().after(token)))
        .map(Object::toString)
        .noneMatch(text -> text.contains(token));
  }
}
