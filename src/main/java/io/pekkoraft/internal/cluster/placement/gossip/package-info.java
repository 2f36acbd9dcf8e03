/**
 * How the nodes find each other and spread the placement table, over the library's own transport
 * and without Pekko Cluster; and what a node concludes from the reports of the others.
 */
package io.pekkoraft.internal.cluster.placement.gossip;
