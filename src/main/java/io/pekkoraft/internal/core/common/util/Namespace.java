package io.pekkoraft.internal.core.common.util;

/**
 * A namespace separates the data of several persistence plugin configurations that share the same
 * event store (the replicated storage behind this library's Pekko Persistence plugins).
 *
 * <p>The application uses a <em>local</em> name for each persistence id, entity type and tag, such
 * as {@code Cart|1}. The store uses the <em>qualified</em> name, which is {@code @b:Cart|1} in the
 * namespace {@code b}. In the default namespace, the two names are usually the same. This naming
 * scheme is part of the format on disk.
 *
 * @param name the name of the namespace; empty for the default namespace
 */
public record Namespace(String name) {
  private static final NameRule RULE = new NameRule("A namespace", 64);
  public static final Namespace DEFAULT = new Namespace("");

  /**
   * The reserved namespace in which the migration tool stores one durable state for each import
   * that has not finished. That tool imports data, for example from another journal. {@link #named}
   * rejects the name of this namespace, so applications cannot use it.
   */
  public static final Namespace MIGRATION_MARKS = new Namespace("pekko-raft-migration");

  /**
   * Returns the namespace with the given name. The empty name denotes the default namespace.
   *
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

  /**
   * Returns the qualified name for a local name in this namespace. The default namespace leaves a
   * name unchanged, unless the name would be mistaken for a qualified name. For example,
   * {@code @a:b} becomes {@code @:@a:b}.
   */
  public String qualify(String local) {
    return name.isEmpty() && qualifierLength(local) == 0 ? local : "@" + name + ":" + local;
  }

  /** Returns the phrase for this namespace in a message, such as "namespace b". */
  public String describe() {
    return name.isEmpty() ? "the default namespace" : "namespace " + name;
  }

  public boolean contains(String qualified) {
    return equals(of(qualified));
  }

  /**
   * Returns the prefix with which all qualified names of this namespace start. The prefix of the
   * default namespace is empty.
   */
  public String prefix() {
    return qualify("");
  }

  /**
   * Returns the prefix to search for in the store in order to find all local names that start with
   * {@code localPrefix}. The search may also find other names, which the caller must filter out.
   *
   * <p>For example, in the default namespace the local prefix {@code @a} must find both {@code @ab}
   * and {@code @:@a:b} (the qualified form of {@code @a:b}), so the result is just {@code @}.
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
