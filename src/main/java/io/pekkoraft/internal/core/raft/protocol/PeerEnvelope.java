package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.protocol.RaftMessage;

/**
 * A message between two peers, together with the sender's group. The receiver needs the group
 * because peers of different groups may have the same ids and addresses.
 *
 * @param group the sender's group; {@link GroupId#NONE} if the sender belongs to no group yet
 */
public record PeerEnvelope(GroupId group, PeerMessage message) implements RaftMessage {}
