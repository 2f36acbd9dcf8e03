/**
 * The <em>features</em> of a peer: functionality that neither the Raft paper nor Ongaro's thesis
 * describes, such as handling a full disk or repairing lost data. Keeping this code apart lets the
 * roles (follower, candidate and leader) be read next to the paper.
 *
 * <p>Each topic has its own subpackage. A feature that extends a role implements {@code
 * peer.PeerFeature}, and {@code PeerFeatures} lists the features of each role. A feature may use
 * the components in the packages {@code peer} and {@code leader}. The roles and those components
 * call features through the {@code PeerFeature} interface, so that the Raft algorithm does not
 * depend on the feature classes.
 */
package io.pekkoraft.internal.core.raft.feature;
