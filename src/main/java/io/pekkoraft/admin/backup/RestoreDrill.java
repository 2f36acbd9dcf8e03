package io.pekkoraft.admin.backup;

import java.time.Instant;
import java.util.Optional;

/**
 * The result of a restore drill. After each base backup, a node reads the archive as a restore
 * does, and compares its keys and values with those of the running store.
 *
 * @param time when the drill ended
 * @param failure what it has found; empty if the archive restores the running store
 * @param compared the share of the keys that it has compared, up to 1. It is less if very many were
 *     written during the base; the checksums of all are checked in any case
 */
public record RestoreDrill(Instant time, Optional<String> failure, double compared) {}
