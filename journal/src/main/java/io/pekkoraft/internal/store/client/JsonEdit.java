package io.pekkoraft.internal.store.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Base64;
import java.util.HashMap;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Converts JSON that an operator has edited back into the Jackson tree of a stored payload.
 *
 * <p>JSON carries less information than the payload. It shows the double 2.5 in the same way as the
 * decimal 2.5, and it shows bytes as a string. In addition, the operator may edit the JSON with the
 * tool jq, whose version 1.6 rounds every number to a double. The edited JSON is therefore normally
 * used only for the values that have changed, and the other values are taken from the stored tree.
 */
public final class JsonEdit {
  private static final int DIGITS_OF_DOUBLE = 17;

  private JsonEdit() {}

  /**
   * Returns a tree with the content of {@code edited}, in which the unchanged values normally keep
   * the exact type and precision that they have in {@code stored}.
   *
   * @param stored the tree of the stored payload, or a missing node if that tree is unknown
   * @param isBinary true if the result will be written as CBOR, which has separate types for bytes
   *     and doubles
   * @throws IllegalStateException if the edit has rounded a number whose stored value cannot be
   *     identified, for example because its field was renamed
   */
  public static JsonNode apply(JsonNode stored, JsonNode edited, boolean isBinary) {
    var result = merge(stored, edited, isBinary);
    var exact = new TreeSet<BigDecimal>();
    var byDouble = new HashMap<Double, JsonNode>();
    numbersIn(stored)
        .forEach(number -> {
          exact.add(new BigDecimal(number.asText()));
          byDouble.put(number.doubleValue(), number);
        });
    numbersIn(result)
        .forEach(number -> {
          var original = byDouble.get(number.doubleValue());
          if (original != null
              && !exact.contains(new BigDecimal(number.asText()))
              && isSameValue(original, number)) {
            throw new IllegalStateException(
                "The edit has moved the number "
                    + original.asText()
                    + " and rounded it to "
                    + number.asText()
                    + ", as jq 1.6 does. Write all its digits with a text editor.");
          }
        });
    return result;
  }

  /**
   * Returns the first number from 2^53 on that has the form of a number that was rounded to a
   * double, such as 1152921504606847000. Only the stored payload can show whether it was.
   */
  public static Optional<JsonNode> firstPossiblyRounded(JsonNode json) {
    return numbersIn(json)
        .filter(number -> Math.abs(number.doubleValue()) >= 0x1p53)
        .filter(number -> isSameValue(DoubleNode.valueOf(number.doubleValue()), number))
        .findFirst();
  }

  public static Stream<JsonNode> numbersIn(JsonNode tree) {
    return tree.isNumber() && isFinite(tree)
        ? Stream.of(tree)
        : StreamSupport.stream(tree.spliterator(), false).flatMap(JsonEdit::numbersIn);
  }

  private static JsonNode merge(JsonNode stored, JsonNode edited, boolean isBinary) {
    if (edited.isObject()) {
      var result = JsonNodeFactory.instance.objectNode();
      edited
          .fieldNames()
          .forEachRemaining(
              name -> result.set(name, merge(stored.path(name), edited.get(name), isBinary)));
      return result;
    } else if (edited.isArray()) {
      return applyToArray(stored, edited, isBinary);
    } else if (isSameValue(stored, edited)) {
      return stored;
    }
    return isBinary ? withBinaryType(stored, edited) : edited;
  }

  /**
   * Applies the edit of an array. Elements are matched by their content before their position,
   * because they may have been inserted, removed or moved.
   */
  private static JsonNode applyToArray(JsonNode stored, JsonNode edited, boolean isBinary) {
    if (edited.size() != stored.size()) {
      requireDistinguishable(stored, edited);
    }
    var result = JsonNodeFactory.instance.arrayNode();
    var next = 0;
    for (var element : edited) {
      var index = indexOf(element, stored, next);
      result.add(merge(stored.path(index), element, isBinary));
      next = index + 1;
    }
    return result;
  }

  /**
   * Fails if a rounded number could stand for several numbers of an array. If one of two
   * consecutive 64-bit ids is removed, for example, the rounded rest does not show which.
   */
  private static void requireDistinguishable(JsonNode stored, JsonNode edited) {
    var byDouble = new HashMap<Double, TreeSet<BigDecimal>>();
    numbersIn(stored)
        .forEach(it ->
            byDouble
                .computeIfAbsent(it.doubleValue(), _ -> new TreeSet<>())
                .add(new BigDecimal(it.asText())));
    numbersIn(edited)
        .forEach(number -> {
          var candidates = byDouble.get(number.doubleValue());
          if (candidates != null
              && candidates.size() > 1
              && !candidates.contains(number.decimalValue())
              && isSameValue(DoubleNode.valueOf(number.doubleValue()), number)) {
            throw new IllegalStateException(
                "The edit has changed the length of an array, and rounded several of its numbers to"
                    + " "
                    + number.asText()
                    + ", as jq 1.6 does. Write all their digits with a text editor.");
          }
        });
  }

  /**
   * Returns the index of the stored element that matches {@code element}. The search starts at the
   * index {@code expected} and wraps around. If no stored element matches, for example because the
   * element has been edited or added, the result is {@code expected}.
   */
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
   * Chooses the CBOR type for an edited value. Base64 text that replaces bytes becomes bytes. A
   * number that replaces a decimal is left as it is, and a number that replaces a binary
   * floating-point number normally becomes a double. Any other fractional number becomes a double,
   * unless this would change its digits.
   */
  private static JsonNode withBinaryType(JsonNode stored, JsonNode edited) {
    if (stored.isBinary() && edited.isTextual()) {
      try {
        return BinaryNode.valueOf(Base64.getDecoder().decode(edited.textValue()));
      } catch (IllegalArgumentException notBase64) {
        // Keep the text, because it may be a UUID. A UUID is stored as bytes, but Jackson also
        // reads its usual text form.
        return edited;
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

  /**
   * Returns true if {@code json} has the same content as the stored tree. A number that jq has
   * merely rounded to a double normally counts as unchanged.
   */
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
