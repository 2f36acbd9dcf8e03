/**
 * The functions of a peer that are in neither the paper nor the thesis, with one subpackage for
 * each. Every feature implements {@code peer.PeerFeature}, and {@code PeerFeatures} lists the
 * features of each role. A feature may use the parts of a peer and of a leader. The roles and those
 * parts never use a feature's classes.
 */
package io.pekkoraft.internal.core.raft.feature;
