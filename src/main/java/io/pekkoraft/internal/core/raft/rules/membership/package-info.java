/**
 * The rules for group membership: the configurations in a peer's log, and the joint consensus by
 * which a group moves from one configuration to the next (§6; for learners, see thesis §4.2). This
 * package also defines {@code PeerIdentity} and the serialized format of a configuration.
 */
package io.pekkoraft.internal.core.raft.rules.membership;
