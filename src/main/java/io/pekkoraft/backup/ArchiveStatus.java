package io.pekkoraft.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The state of the continuous archive, as one node knows it.
 *
 * @param location the directory, or the address in S3
 * @param newest a restore has all writes that were acknowledged up to this instant; empty until the
 *     first base backup is complete, and until this node has reached the archive
 * @param age the time since {@code newest}, or else since this node has started
 * @param problem why this node's last access to the archive has failed
 */
public record ArchiveStatus(
    String location, Optional<Instant> newest, Duration age, Optional<String> problem) {}
