package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.admin.http.EntityTags;
import io.pekkoraft.internal.admin.http.EntityTags.EntityTag;
import io.pekkoraft.tool.demo.KeyValueRoute.ETags;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VersionConditionTest {
  @ParameterizedTest(name = "If-Match: {0} against {1} is {2}")
  @DisplayName("RFC 9110 §13.1.1 If-Match uses strong comparison")
  @CsvSource(
      quoteCharacter = '\'',
      delimiter = '|',
      value = {
        "*          | 5 | true",
        "*          |   | false",
        "\"5\"      | 5 | true",
        "\"5\"      | 6 | false",
        "\"5\"      |   | false",
        "\"4\",\"5\"| 5 | true",
        "W/\"5\"    | 5 | false",
        "W/\"5\",\"5\"|5| true",
        "\"05\"     | 5 | false",
        "\"+5\"     | 5 | false",
        "\"x\"      | 5 | false",
        "\"99999999999999999999\" | 5 | false"
      })
  void ifMatch(String header, Long version, boolean holds) {
    var condition = ETags.ifMatch(EntityTags.parse(header));
    assertThat(condition.holdsFor(optionalVersion(version))).isEqualTo(holds);
  }

  @ParameterizedTest(name = "If-None-Match: {0} against {1} is {2}")
  @DisplayName("RFC 9110 §13.1.2 If-None-Match uses weak comparison")
  @CsvSource(
      quoteCharacter = '\'',
      delimiter = '|',
      value = {
        "*          | 5 | false",
        "*          |   | true",
        "\"5\"      | 5 | false",
        "\"5\"      | 6 | true",
        "\"5\"      |   | true",
        "\"4\",\"5\"| 5 | false",
        "W/\"5\"    | 5 | false",
        "\"x\"      | 5 | true"
      })
  void ifNoneMatch(String header, Long version, boolean holds) {
    var condition = ETags.ifNoneMatch(EntityTags.parse(header));
    assertThat(condition.holdsFor(optionalVersion(version))).isEqualTo(holds);
  }

  @Test
  @DisplayName("the ETag of a version is a strong ETag")
  void strongEtag() {
    assertThat(ETags.tag(42)).isEqualTo(EntityTag.strong("42")).hasToString("\"42\"");
  }

  @Test
  @DisplayName("a list of conditions holds only if every condition holds")
  void allHold() {
    List<VersionCondition> conditions =
        List.of(new VersionCondition.Present(), new VersionCondition.NoneOf(List.of(5L)));
    assertThat(VersionCondition.allHold(conditions, OptionalLong.of(6))).isTrue();
    assertThat(VersionCondition.allHold(conditions, OptionalLong.of(5))).isFalse();
    assertThat(VersionCondition.allHold(conditions, OptionalLong.empty())).isFalse();
    assertThat(VersionCondition.allHold(List.of(), OptionalLong.empty())).isTrue();
  }

  private static OptionalLong optionalVersion(Long version) {
    return version == null ? OptionalLong.empty() : OptionalLong.of(version);
  }
}
