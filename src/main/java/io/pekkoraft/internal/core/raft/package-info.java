/**
 * One Raft peer: a typed actor whose behavior is its role. The network, the clock and randomness
 * are injected, so the same code runs in the simulator. References such as §5.2 and Figure 2 point
 * to the extended version of the Raft paper, and "thesis" means Ongaro's dissertation.
 *
 * <h2>One election</h2>
 *
 * <ol>
 *   <li>{@code peer.ElectionTimer} expires, and {@code role.Follower.onElectionTimeout} reacts.
 *   <li>{@code role.PreCandidate} asks whether the peer could win (thesis §9.6).
 *   <li>{@code role.Candidate} starts a term, requests the votes and counts them.
 *   <li>{@code role.Role} has the voter's side, in {@code onEnvelope} and {@code onRequestVote}.
 *   <li>{@code role.Leader.start} sends the winner's first {@code AppendEntries}.
 * </ol>
 *
 * <p>A call such as {@code become.leader()} only creates the next role and calls its {@code start}.
 *
 * <h2>One command</h2>
 *
 * <p>Start at {@code role.Leader}, whose four numbered sections send the heartbeats, append the
 * command, replicate it and commit it.
 *
 * <ol>
 *   <li>{@code leader.LeaderCommands} appends the command, and later replies to the client.
 *   <li>{@code leader.Replicator} sends the entry to the followers.
 *   <li>{@code role.Role} checks the term of each message, and writes to the disk.
 *   <li>{@code role.Follower.onAppendEntries} stores and acknowledges the entry.
 *   <li>{@code rules.replication.CommitRule} decides when the entry is committed.
 *   <li>{@code peer.ApplyLoop} passes committed entries to the state machine.
 *   <li>{@code leader.Heartbeats} sends the periodic messages, which also carry the commit index.
 * </ol>
 *
 * <h2>The state of Figure 2</h2>
 *
 * <table>
 * <caption>The paper's variables in the code</caption>
 * <tr><td>currentTerm, votedFor<td>{@code state.termAndVote()}
 * <tr><td>log[]<td>{@code state.log()}
 * <tr><td>commitIndex<td>{@code state.log().committed()}
 * <tr><td>lastApplied<td>{@code peer.applier().lastApplied()}
 * <tr><td>nextIndex[], matchIndex[]<td>{@code next()} and {@code match()} of each follower's {@code Progress}
 * </table>
 *
 * <h2>What to skip at a first reading</h2>
 *
 * <ul>
 *   <li>Calls of {@code features}. They lead to the package {@code feature}, which has the
 *       functions that neither the paper nor the thesis describes, such as timers and the repair of
 *       lost data.
 *   <li>Heartbeat <em>rounds</em> and <em>leases</em>, which serve reads (thesis §6.4). A round is
 *       a numbered set of heartbeats, and a lease is a follower's promise not to vote for a while.
 *   <li><em>Incarnations</em> and the sender check, which detect a peer that has lost its disk
 *       (thesis §3.8).
 *   <li>Limits on memory, and tuning that only changes when a message is sent or a timer expires:
 *       deferred followers, coalesced heartbeats, leader priorities and stretched timeouts.
 * </ul>
 */
package io.pekkoraft.internal.core.raft;
