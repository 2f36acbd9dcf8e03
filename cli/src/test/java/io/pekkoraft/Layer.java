package io.pekkoraft;

import java.util.List;

/**
 * The layers of the architecture, as docs/internals/architecture.md describes them. A class may use
 * only classes of its own layer and of layers with a lower height, so two layers of the same height
 * must not use each other. The public packages also belong to layers, so that a lower layer cannot
 * reach a higher layer through a public facade.
 */
enum Layer {
  TOOL(14, "tool"),
  TEST_KIT(14, "testkit"),
  JOURNAL_PLUGIN(14, "internal.node.journal"),
  LOCKS(13, "lock"),
  HTTP(13, "internal.node.http", "internal.node.management", "admin.management"),
  STORE(12, "store", "internal.node.operator"),
  NODE(11, "internal.node"),
  OPERATIONS(
      10,
      "internal.ops.erasure",
      "internal.ops.plugin",
      "internal.ops.repair",
      "internal.ops.status",
      "internal.ops.metrics",
      "internal.ops.adminapi"),
  RECOVERY(9, "internal.recovery"),
  PROJECTION(8, "internal.projection", "projection"),
  PLUGIN(7, "internal.store.plugin", "persistence"),
  EVENT_STORE(6, "internal.store"),
  CLUSTER_NODE(6, "internal.cluster.downing", "internal.cluster.node", "cluster"),
  PLACEMENT(5, "internal.cluster.placement"),
  GROUP(4, "internal.core.group", "javadsl", "admin.health"),
  TRANSPORT(3, "internal.core.transport", "tls"),
  RAFT(2, "internal.core.raft"),
  /** Also has the value types in {@code io.pekkoraft} itself. */
  COMMON(1, "internal.core.common", "admin", "protocol");

  private static final String ROOT = "io.pekkoraft.";

  private final int height;
  private final List<String> members;

  Layer(int height, String... members) {
    this.height = height;
    this.members = List.of(members);
  }

  /** Whether one class may use another, by their full names. */
  static boolean allows(String user, String used) {
    return !used.startsWith(ROOT) || of(user) == of(used) || of(user).height > of(used).height;
  }

  private static Layer of(String className) {
    var name = className.substring(ROOT.length());
    if (!name.contains(".")) {
      return COMMON;
    }
    var path = name.replace('$', '.') + ".";
    for (var layer : values()) {
      if (layer.members.stream().anyMatch(member -> path.startsWith(member + "."))) {
        return layer;
      }
    }
    throw new AssertionError(className + " belongs to no layer.");
  }
}
