package io.pekkoraft.internal.store.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Base64;

/**
 * Turns JSON that an operator has edited back into the tree of a payload.
 *
 * <p>JSON has less information than the payload. It shows the double 2.5 like the decimal 2.5, and
 * bytes like a string. And jq 1.6 rounds each number that passes it to a double. So the edited JSON
 * only says what has changed, and everything else is taken from the stored tree.
 */
public final class JsonEdit {
  private static final int DIGITS_OF_DOUBLE = 17;

  private JsonEdit() {}

  /**
   * @param stored a missing node if it is unknown
   * @param isBinary whether the result is for CBOR, which has bytes and doubles
   */
  public static JsonNode apply(JsonNode stored, JsonNode edited, boolean isBinary) {
    if (edited.isObject()) {
      var result = JsonNodeFactory.instance.objectNode();
      edited
          .fieldNames()
          .forEachRemaining(
              name -> result.set(name, apply(stored.path(name), edited.get(name), isBinary)));
      return result;
    } else if (edited.isArray()) {
      return applyToArray(stored, edited, isBinary);
    } else if (isSameValue(stored, edited)) {
      return stored;
    }
    return isBinary ? withBinaryType(stored, edited) : edited;
  }

  /** Elements may have been inserted, removed or moved. */
  private static JsonNode applyToArray(JsonNode stored, JsonNode edited, boolean isBinary) {
    var result = JsonNodeFactory.instance.arrayNode();
    var next = 0;
    for (var element : edited) {
      var index = indexOf(element, stored, next);
      result.add(apply(stored.path(index), element, isBinary));
      next = index + 1;
    }
    return result;
  }

  /** Searches from the expected index on, and returns that one for an edited element. */
  private static int indexOf(JsonNode element, JsonNode stored, int expected) {
    for (var distance = 0; distance < stored.size(); distance++) {
      var index = (expected + distance) % stored.size();
      if (isUnchanged(stored.path(index), element)) {
        return index;
      }
    }
    return expected;
  }

  /**
   * A new value gets the type of the one that it replaces. Without one, a fraction becomes a double
   * unless that would change its digits.
   */
  private static JsonNode withBinaryType(JsonNode stored, JsonNode edited) {
    if (stored.isBinary() && edited.isTextual()) {
      try {
        return BinaryNode.valueOf(Base64.getDecoder().decode(edited.textValue()));
      } catch (IllegalArgumentException notBase64) {
        return edited; // A UUID is stored as bytes, but is also read from its usual form.
      }
    } else if (!edited.isNumber() || stored.isBigDecimal() || !isFinite(edited)) {
      return edited;
    }
    var isDouble =
        stored.isFloatingPointNumber()
            || edited.isBigDecimal()
                && BigDecimal.valueOf(edited.doubleValue()).equals(edited.decimalValue());
    return isDouble ? DoubleNode.valueOf(edited.doubleValue()) : edited;
  }

  /** Whether the JSON only shows the stored tree, perhaps with numbers that jq has rounded. */
  public static boolean isUnchanged(JsonNode stored, JsonNode json) {
    return stored.equals((one, other) -> isSameValue(one, other) ? 0 : 1, json);
  }

  private static boolean isSameValue(JsonNode stored, JsonNode given) {
    if (stored.isBinary() || stored.isNumber() && !isFinite(stored)) {
      return stored.asText().equals(given.asText());
    } else if (!stored.isNumber() || !given.isNumber() || !isFinite(given)) {
      return stored.equals(given);
    }
    var shown = new BigDecimal(stored.asText());
    var number = given.decimalValue().stripTrailingZeros();
    var digits =
        new MathContext(Math.min(number.precision(), DIGITS_OF_DOUBLE), RoundingMode.HALF_EVEN);
    return number.compareTo(shown) == 0
        || given.doubleValue() == stored.doubleValue()
            && number.compareTo(new BigDecimal(stored.doubleValue(), digits)) == 0;
  }

  private static boolean isFinite(JsonNode number) {
    return Double.isFinite(number.doubleValue());
  }
}
