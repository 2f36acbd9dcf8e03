package io.pekkoraft.internal.admin.http;

import java.util.ArrayList;
import java.util.List;

/**
 * The value of {@code If-Match} or {@code If-None-Match} (RFC 9110 §13.1).
 *
 * @param any whether the value is {@code *}, which matches every tag
 * @param tags the tags in the list; empty for {@code *}
 */
public record EntityTags(boolean any, List<EntityTag> tags) {
  private static final EntityTags ANY = new EntityTags(true, List.of());

  public EntityTags {
    tags = List.copyOf(tags);
  }

  /**
   * Parses a header value: {@code *}, or a comma-separated list of tags. Empty list elements are
   * ignored.
   *
   * @throws IllegalArgumentException when the value is malformed or contains no tag. Ignoring such
   *     a value would make a conditional write unconditional
   */
  public static EntityTags parse(String value) {
    if (value.strip().equals("*")) {
      return ANY;
    }
    var tags = new Parser(value).list();
    if (tags.isEmpty()) {
      throw new IllegalArgumentException("it contains no entity tag");
    }
    return new EntityTags(false, tags);
  }

  private static final class Parser {
    private final String text;
    private int position;

    private Parser(String text) {
      this.text = text;
    }

    private List<EntityTag> list() {
      var tags = new ArrayList<EntityTag>();
      skipSpace();
      while (position < text.length()) {
        if (text.charAt(position) != ',') {
          tags.add(tag());
          skipSpace();
        }
        if (position < text.length()) {
          expect(',');
          skipSpace();
        }
      }
      return tags;
    }

    private EntityTag tag() {
      var weak = text.startsWith("W/", position);
      if (weak) {
        position += 2;
      }
      expect('"');
      var start = position;
      while (position < text.length() && isTagCharacter(text.charAt(position))) {
        position++;
      }
      var opaque = text.substring(start, position);
      expect('"');
      return new EntityTag(weak, opaque);
    }

    /** The rule {@code etagc} of RFC 9110 §8.8.3. */
    private static boolean isTagCharacter(char c) {
      return c == 0x21 || (c >= 0x23 && c != 0x7F);
    }

    private void expect(char c) {
      if (position == text.length() || text.charAt(position) != c) {
        throw new IllegalArgumentException("expected " + c + " at position " + (position + 1));
      }
      position++;
    }

    private void skipSpace() {
      while (position < text.length()
          && (text.charAt(position) == ' ' || text.charAt(position) == '\t')) {
        position++;
      }
    }
  }

  /**
   * Identifies a state of a resource (RFC 9110 §8.8.3).
   *
   * @param weak whether the tag may stay the same when the resource changes insignificantly
   * @param opaque the text between the quotes
   */
  public record EntityTag(boolean weak, String opaque) {
    /** A tag that differs after each change of the resource. */
    public static EntityTag strong(String opaque) {
      return new EntityTag(false, opaque);
    }

    /** The tag as it is written in a header. */
    @Override
    public String toString() {
      return (weak ? "W/\"" : "\"") + opaque + "\"";
    }
  }
}
