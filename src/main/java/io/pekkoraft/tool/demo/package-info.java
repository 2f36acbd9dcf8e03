/**
 * Two example applications: a replicated key-value store, and a ticket office that sells seats and
 * has one replicated entity for each show. For comparison, the ticket office has a second, "plain"
 * variant that uses Pekko Cluster Sharding over the replicated journal. A projection counts the
 * sales of both.
 *
 * <p>May depend on every package except {@code io.pekkoraft.tool.cli}. Only {@code
 * io.pekkoraft.tool.cli} depends on this package.
 */
package io.pekkoraft.tool.demo;
