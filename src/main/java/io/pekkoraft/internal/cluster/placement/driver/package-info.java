/**
 * The placement group, which replicates the placement table, and the driver that runs with its
 * leader and moves replicas (§6) and leaders (thesis §3.10).
 */
package io.pekkoraft.internal.cluster.placement.driver;
