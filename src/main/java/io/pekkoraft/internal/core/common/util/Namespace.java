package io.pekkoraft.internal.core.common.util;

/**
 * Separates the data of several plugin sections in the one event store. The store knows each
 * persistence id, entity type and tag by its <em>qualified</em> name, such as {@code @b:Cart|1}.
 * The application uses the <em>local</em> name {@code Cart|1}. This is part of the format on disk.
 *
 * @param name empty for the default namespace
 */
public record Namespace(String name) {
  private static final NameRule RULE = new NameRule("A namespace", 64);
  public static final Namespace DEFAULT = new Namespace("");

  /** Has a durable state for each namespace with an unfinished import. Users can't name it. */
  public static final Namespace MIGRATION_MARKS = new Namespace("pekko-raft-migration");

  /**
   * @throws IllegalArgumentException if the name is invalid or reserved
   */
  public static Namespace named(String name) {
    if (!name.isEmpty()) {
      RULE.require(name);
    }
    if (name.equals(MIGRATION_MARKS.name)) {
      throw new IllegalArgumentException("The namespace " + name + " is reserved.");
    }
    return new Namespace(name);
  }

  public static Namespace of(String qualified) {
    var length = qualifierLength(qualified);
    return length == 0 ? DEFAULT : new Namespace(qualified.substring(1, length - 1));
  }

  public static String local(String qualified) {
    return qualified.substring(qualifierLength(qualified));
  }

  /** The default namespace qualifies only a name that would otherwise be read as qualified. */
  public String qualify(String local) {
    return name.isEmpty() && qualifierLength(local) == 0 ? local : "@" + name + ":" + local;
  }

  public boolean contains(String qualified) {
    return equals(of(qualified));
  }

  /** All qualified names of this namespace begin with the result. */
  public String prefix() {
    return qualify("");
  }

  /**
   * If a local name begins with {@code localPrefix}, its qualified name begins with the result.
   * Other names may do so too: in the default namespace, the prefix {@code @a} must find both
   * {@code @ab} and {@code @:@a:b}.
   */
  public String prefix(String localPrefix) {
    var qualified = qualify(localPrefix);
    return localPrefix.startsWith("@") && qualified.equals(localPrefix) ? "@" : qualified;
  }

  private static int qualifierLength(String text) {
    if (!text.startsWith("@")) {
      return 0;
    }
    var end = 1;
    while (end < text.length() && NameRule.isAllowed(text.charAt(end))) {
      end++;
    }
    return text.startsWith(":", end) ? end + 1 : 0;
  }
}
