/**
 * Keeps the nodes of one placement table in one Pekko Cluster. This is the only package of the
 * library that uses Pekko Cluster; replicas never wait for it.
 */
package io.pekkoraft.internal.placement.cluster;
