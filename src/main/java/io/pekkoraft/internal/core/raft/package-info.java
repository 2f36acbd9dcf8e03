/**
 * One Raft peer: a typed actor whose behavior is its role. The network, the clock and randomness
 * are injected, so the same code runs in the simulator. References such as §5.2 and Figure 2 point
 * to the extended version of the Raft paper, and "thesis" means Ongaro's dissertation.
 *
 * <p>To follow <b>an election</b>, read these classes in the package {@code role}, in this order:
 *
 * <ol>
 *   <li>{@code Follower.onElectionTimeout} starts the election when {@code peer.ElectionTimer}
 *       expires.
 *   <li>{@code PreCandidate} asks whether the peer could win (thesis §9.6).
 *   <li>{@code Candidate} starts a term, requests the votes and counts them.
 *   <li>{@code Role.onEnvelope} and {@code Role.onRequestVote} are the voter's side, in any role.
 *   <li>{@code Leader.start} announces the winner.
 * </ol>
 *
 * <p>To follow <b>a command</b>, start at {@code role.Leader}, whose four numbered rules send the
 * heartbeats, append the command, replicate it and commit it.
 *
 * <ol>
 *   <li>{@code leader.LeaderCommands} appends the command, and later replies to the client.
 *   <li>{@code leader.Replicator} sends the entry, and {@code leader.Heartbeats} sends the messages
 *       without entries.
 *   <li>{@code Follower.onAppendEntries} stores and acknowledges the entry.
 *   <li>{@code Role.onFlush} and {@code Role.onStored} write to the disk, while {@code peer.Outbox}
 *       holds back the messages that rely on the write.
 *   <li>{@code rules.replication.CommitRule} decides when the entry is committed, and {@code
 *       Role.commitThrough} applies it.
 * </ol>
 *
 * <p>The package {@code feature} has the additions that are in neither the paper nor the thesis.
 * The roles reach them only through {@code peer.PeerFeature}, and you can skip those calls at a
 * first reading.
 */
package io.pekkoraft.internal.core.raft;
