package io.pekkoraft.tool.demo;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import java.util.OptionalLong;

/**
 * A precondition of a read or write in the key-value demo, as given by the HTTP headers {@code
 * If-Match} and {@code If-None-Match}. A key's version is the log index of its last write.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "is")
@JsonSubTypes({
  @JsonSubTypes.Type(value = VersionCondition.Present.class, name = "present"),
  @JsonSubTypes.Type(value = VersionCondition.Absent.class, name = "absent"),
  @JsonSubTypes.Type(value = VersionCondition.OneOf.class, name = "oneOf"),
  @JsonSubTypes.Type(value = VersionCondition.NoneOf.class, name = "noneOf")
})
public sealed interface VersionCondition {
  /**
   * Whether a key with this version meets the condition.
   *
   * @param version the version of the key; empty when the key does not exist
   */
  boolean holdsFor(OptionalLong version);

  /** Whether a key with this version meets all conditions; true if there are none. */
  static boolean allHold(List<VersionCondition> conditions, OptionalLong version) {
    return conditions.stream().allMatch(condition -> condition.holdsFor(version));
  }

  /** The key exists, with any version. */
  record Present() implements VersionCondition {
    @Override
    public boolean holdsFor(OptionalLong version) {
      return version.isPresent();
    }
  }

  /** The key does not exist. */
  record Absent() implements VersionCondition {
    @Override
    public boolean holdsFor(OptionalLong version) {
      return version.isEmpty();
    }
  }

  /** The key exists and has one of these versions. */
  record OneOf(List<Long> versions) implements VersionCondition {
    public OneOf {
      versions = List.copyOf(versions);
    }

    @Override
    public boolean holdsFor(OptionalLong version) {
      return version.isPresent() && versions.contains(version.getAsLong());
    }
  }

  /** The key does not exist, or has none of these versions. */
  record NoneOf(List<Long> versions) implements VersionCondition {
    public NoneOf {
      versions = List.copyOf(versions);
    }

    @Override
    public boolean holdsFor(OptionalLong version) {
      return version.isEmpty() || !versions.contains(version.getAsLong());
    }
  }
}
