/**
 * Implements one Raft peer (one member of a Raft group) as a typed actor whose behavior is its
 * current role, such as follower, candidate or leader. The network, the clock and randomness are
 * injected, so the same code runs in the deterministic simulator of the tests. References such as
 * §5.2 and Figure 2 point to the extended version of the Raft paper, and "thesis" means Ongaro's
 * dissertation.
 *
 * <h2>The path of an election</h2>
 *
 * <ol>
 *   <li>{@code peer.ElectionTimer} expires, and {@code role.Follower.onElectionTimeout} reacts.
 *   <li>{@code role.PreCandidate} asks the voters whether the peer could win (thesis §9.6).
 *   <li>{@code role.Candidate} starts a new term, requests the votes and counts them.
 *   <li>{@code role.Role} implements the voter's side, in {@code onEnvelope} and {@code
 *       onRequestVote}.
 *   <li>{@code role.Leader.start} sends the winner's first {@code AppendEntries}.
 * </ol>
 *
 * <p>A call such as {@code become.leader()} creates the next role, ends the current role and calls
 * the next role's {@code start} method.
 *
 * <h2>The path of a command</h2>
 *
 * <p>Start reading at {@code role.Leader}, whose four numbered sections send the heartbeats, append
 * the command, replicate it and commit it.
 *
 * <ol>
 *   <li>{@code leader.LeaderCommands} appends the command, and later replies to the client.
 *   <li>{@code leader.Replicator} sends the entry to the followers.
 *   <li>{@code role.Role} checks the term of each message, and writes to the disk.
 *   <li>{@code role.Follower.onAppendEntries} stores and acknowledges the entry.
 *   <li>{@code rules.replication.CommitRule} decides when the entry is committed.
 *   <li>{@code peer.ApplyLoop} passes committed entries to the state machine.
 *   <li>{@code leader.HeartbeatSender} sends the periodic heartbeats, which also carry the commit
 *       index.
 * </ol>
 *
 * <h2>Where to find the state of Figure 2</h2>
 *
 * <table>
 * <caption>The paper's variables in the code ({@code state} and {@code peer} are a role's fields)</caption>
 * <tr><td>currentTerm, votedFor<td>{@code state.termAndVote()}
 * <tr><td>log[]<td>{@code state.log()}
 * <tr><td>commitIndex<td>{@code state.log().committed()}
 * <tr><td>lastApplied<td>{@code peer.applier().lastApplied()}
 * <tr><td>nextIndex[], matchIndex[]<td>{@code next()} and {@code match()} of each follower's {@code Progress}
 * </table>
 *
 * <h2>What to skip on a first reading</h2>
 *
 * <ul>
 *   <li>Calls on {@code features}. They lead to the package {@code feature}, which contains the
 *       functionality that neither the paper nor the thesis describes, such as state machine timers
 *       (commands that a state machine schedules for later) and the repair of lost data.
 *   <li>Heartbeat <em>rounds</em> and <em>leases</em>, which the leader uses to serve reads (thesis
 *       §6.4). A round is a set of heartbeats with the same number, and the leader holds a lease
 *       while a quorum has promised not to elect another peer.
 *   <li><em>Incarnations</em> and the check of each sender's incarnation. An incarnation identifies
 *       the life of a peer on one disk, so that the group can detect a peer that has lost its disk
 *       (thesis §3.8).
 *   <li>Limits on memory, and tuning that affects only timing. For example, a leader may delay the
 *       entries for its slower followers, and a heartbeat may wait briefly to be combined with
 *       messages of other groups.
 *   <li>Leader <em>priorities</em>, a setting that states which peers are preferred as the leader.
 * </ul>
 */
package io.pekkoraft.internal.core.raft;
