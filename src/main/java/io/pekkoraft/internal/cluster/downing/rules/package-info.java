/**
 * The rules for leases and evictions, without actors, I/O or a clock of their own. Begin with
 * {@link io.pekkoraft.internal.cluster.downing.rules.DowningNode}.
 */
package io.pekkoraft.internal.cluster.downing.rules;
