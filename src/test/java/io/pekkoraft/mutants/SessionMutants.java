package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.List;
import java.util.stream.Stream;

/** Mutants that break the rules of client sessions and retries (§8, thesis §6.3). */
final class SessionMutants {
  private static final String AT_MOST_ONCE_RULE = "thesis §6.3";
  private static final String ORDER_RULE = "the order of a client's commands";
  private static final String SESSION_READS_RULE = "thesis §6.4";

  private SessionMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(peers(), clients()).flatMap(List::stream);
  }

  private static List<Mutant> peers() {
    return List.of(
        mutant(
            "a session does not cache the reply to a command",
            AT_MOST_ONCE_RULE,
            Scenario.LATE_DUPLICATES,
            edit("SessionTable", "applyingSession.replies().add(reply);", "")),
        mutant(
            "a duplicate is not recognized by its serial number",
            AT_MOST_ONCE_RULE,
            Scenario.LATE_DUPLICATES,
            edit(
                "SessionTable",
                "if (reply != null) {",
                "if (reply != null && number.sequence() < 0) {")),
        mutant(
            "a command below the lowest unanswered sequence number is applied",
            AT_MOST_ONCE_RULE,
            Scenario.LATE_DUPLICATES,
            edit(
                "SessionTable",
                "if (number.sequence() < replies.lowest()) {",
                "if (number.sequence() < 0) {")),
        mutant(
            "a command is applied before its predecessor",
            ORDER_RULE,
            Scenario.PIPELINED_COMMANDS,
            edit("SessionTable", "return SessionDecision.OUT_OF_ORDER;", "")),
        mutant(
            "a command of an expired session creates the session again",
            AT_MOST_ONCE_RULE,
            Scenario.EXPIRED_SESSION,
            edit(
                "SessionTable",
                "if (session == null) { return SessionDecision.EXPIRED; }",
                "if (session == null) { session = new Session(number.session(), "
                    + "clock, new CachedReplies(number.lowestUnanswered())); "
                    + "add(session); }")),
        mutant(
            "sessions expire by each peer's own clock",
            AT_MOST_ONCE_RULE,
            Scenario.EXPIRING_SESSIONS,
            edit(
                "ApplierView",
                "this.machineState = applier.machineState();",
                "this.machineState = applier.machineState();"
                    + " this.applier.sessionTime(setup.environment().nanoTime());"),
            edit(
                "Applier",
                "public SessionTable sessions() {",
                "public void sessionTime(java.util.function.LongSupplier own) { "
                    + "sessions.own = own; } public SessionTable sessions() {"),
            edit(
                "SessionApplier",
                "private SessionTable sessions = new SessionTable();",
                "java.util.function.LongSupplier own; private SessionTable "
                    + "sessions = new SessionTable();"),
            edit(
                "SessionApplier",
                "sessions.decide(number, nowMillis);",
                "sessions.decide(number, own.getAsLong() / 1_000_000);")),
        mutant(
            "the sessions in a snapshot are not restored",
            AT_MOST_ONCE_RULE,
            Scenario.RESTORED_SESSION,
            edit(
                "Applier",
                "sessions.restore(SessionTable.decode(snapshot.sessions()));",
                "sessions.restore(new SessionTable());")));
  }

  private static List<Mutant> clients() {
    return List.of(
        mutant(
            "each attempt to send a command has its own serial number",
            AT_MOST_ONCE_RULE,
            Scenario.RESENT_COMMAND,
            edit(
                "ClientCommands",
                "commandSequence.serialNumber(sequence)",
                "commandSequence.serialNumberOfAttempt()"),
            edit(
                "CommandSequence",
                "SessionId session() {",
                "long attempts; SerialNumber serialNumberOfAttempt() { attempts++; return new"
                    + " SerialNumber(session, attempts, attempts); } SessionId session() {")),
        mutant(
            "a command that may have taken effect is sent again in a new session",
            AT_MOST_ONCE_RULE,
            Scenario.EXPIRY_AFTER_RESEND,
            edit("ClientCommands", "if (hadNoEffect) {", "if (true) {")),
        mutant(
            "a new session begins before the commands of the expired one have ended",
            ORDER_RULE,
            Scenario.PIPELINED_COMMANDS,
            edit("ClientCommands", "&& !lastUsed.isIdle()", "&& false")),
        mutant(
            "a command that timed out is reported as never sent",
            "§8",
            Scenario.UNANSWERED_COMMAND,
            edit(
                "ClientCommands",
                "hadNoEffect ? requests.noEffectError(refusal, submission.timeout()) :"
                    + " requests.outcomeUnknownError(submission.timeout())",
                "requests.noEffectError(refusal, submission.timeout())")),
        mutant(
            "a client assumes that an unanswered attempt had no effect",
            AT_MOST_ONCE_RULE,
            Scenario.EVICTED_SESSION,
            edit(
                "PendingRequest",
                "void outcomeUnknown(int attempt, long retryAt) {",
                "void outcomeUnknown(int attempt, long retryAt) { unresolvedAttempts--;")),
        mutant(
            "a client sends a command again after its timeout",
            "§8",
            Scenario.REFUSED_COMMAND,
            edit(
                "RequestRetrier",
                "if (request.isPastDeadline(now)) { pending.remove(number);",
                "if (request.isPastDeadline(now) && request.asked().isEmpty()) { "
                    + "request.timedOut(); } else if (request.isPastDeadline(now)) { "
                    + "pending.remove(number);")),
        mutant(
            "a command without a session is sent again although it may have taken effect",
            "§8",
            Scenario.AT_MOST_ONCE,
            edit("RequestRetrier", "if (request.retry() == Retry.AT_MOST_ONCE) {", "if (false) {")),
        mutant(
            "a read ignores the client's own writes",
            SESSION_READS_RULE,
            Scenario.READS_OWN_WRITES,
            edit("ClientCommands", "reads.recordSeen(reply.index());", "")),
        mutant(
            "a read ignores the client's earlier reads",
            SESSION_READS_RULE,
            Scenario.MONOTONIC_READS,
            edit("ClientReads", "recordSeen(reply.index()); request", "request")));
  }
}
