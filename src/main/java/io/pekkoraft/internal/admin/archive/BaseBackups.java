package io.pekkoraft.internal.admin.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.Bytes;
import io.pekkoraft.backup.BackupException;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.backup.BackupDirectory;
import io.pekkoraft.internal.common.util.Sha256;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the base backups of the archive, and deletes what has expired. It runs beside the {@link
 * Archiver}, because a base may take hours.
 */
final class BaseBackups {
  private static final Logger LOG = LoggerFactory.getLogger(BaseBackups.class);

  /** A listing has an object for each round of the retention time, so it is made rarely. */
  static final Duration LISTING_INTERVAL = Duration.ofMinutes(10);

  private final Archive archive;
  private final Groups groups;
  private final ArchiveSettings settings;
  private final InstantSource clock;
  private final IntConsumer throttle;
  private volatile Optional<Listing> listing = Optional.empty();

  /**
   * @param bases those that lead to the head of the chain, the oldest first
   * @param newest the newest restorable instant, for the case that there is no such base
   */
  private record Listing(
      Instant time, long chain, List<ObjectName> bases, Optional<Instant> newest) {}

  /**
   * @param throttle gets the size of each part of a base, and may pause
   */
  BaseBackups(
      Archive archive,
      Groups groups,
      ArchiveSettings settings,
      InstantSource clock,
      IntConsumer throttle) {
    this.archive = archive;
    this.groups = groups;
    this.settings = settings;
    this.clock = clock;
    this.throttle = throttle;
  }

  void forgetListing() {
    listing = Optional.empty();
  }

  private Optional<Listing> listingOf(ChainHead head) {
    return listing.filter(it -> it.chain() == head.chain());
  }

  /** The offset that the segments must reach before the newest base is usable; 0 without a base. */
  long neededOffset(ChainHead head) {
    return listingOf(head).stream()
        .flatMap(it -> it.bases().stream())
        .mapToLong(ObjectName::to)
        .max()
        .orElse(0);
  }

  /**
   * Returns {@code complete} if a base leads there. Offsets may be ahead of time, but the result is
   * not: it would hide an outage.
   */
  Optional<Instant> newestRestorable(ChainHead head, Instant complete) {
    var offset = Math.min(head.through(), Instants.offsetAt(complete));
    return listingOf(head)
        .map(
            it ->
                it.bases().stream().anyMatch(base -> base.to() <= offset)
                    ? Optional.of(complete)
                    : it.newest().filter(time -> !time.isAfter(complete)))
        .orElse(head.newest());
  }

  /**
   * Does what is due. Blocks.
   *
   * @param current see {@link Archiver#written}
   */
  void maintain(Supplier<Optional<ChainHead>> current) {
    var head = current.get().orElse(null);
    if (head == null) {
      forgetListing();
      return;
    }
    if (!isBaseDue(head)
        && listingOf(head)
            .filter(it -> it.time().plus(LISTING_INTERVAL).isAfter(clock.instant()))
            .isPresent()) {
      return;
    }
    var catalog = list(head);
    if (isBaseDue(head)) {
      take(
          head,
          () ->
              groups.isArchiver()
                  && current.get().filter(it -> it.chain() == head.chain()).isPresent());
      catalog = list(head);
    }
    expire(catalog, head);
  }

  private boolean isBaseDue(ChainHead head) {
    return neededOffset(head) <= offsetBefore(settings.baseInterval());
  }

  private long offsetBefore(Duration age) {
    return Instants.offsetAt(Collections.max(List.of(Instant.EPOCH, clock.instant().minus(age))));
  }

  private Catalog list(ChainHead head) {
    var catalog = archive.catalog();
    var bases = catalog.basesOf(head);
    var newest = catalog.newestWithin(Long.MAX_VALUE);
    if (!bases.isEmpty()) {
      var last = bases.get(bases.size() - 1);
      if (isDamaged(() -> archive.base(last))) {
        bases = List.of();
        newest = catalog.newestWithin(last.to() - 1);
      }
    }
    listing = Optional.of(new Listing(clock.instant(), head.chain(), bases, newest));
    return catalog;
  }

  private static boolean isDamaged(Runnable check) {
    try {
      check.run();
      return false;
    } catch (BackupException e) {
      if (e.reason() != BackupException.Reason.DAMAGED) {
        throw e;
      }
      LOG.error("{}", e.getMessage());
      return true;
    }
  }

  /** Deletes nothing until the base that becomes the oldest has been read back. */
  private void expire(Catalog catalog, ChainHead head) {
    var oldest = catalog.baseAt(offsetBefore(settings.retention()), head);
    var expired = oldest.map(catalog::before).orElse(List.of());
    if (!expired.isEmpty()
        && !isDamaged(
            () -> archive.base(oldest.get()).verifyFiles(size -> throttle.accept((int) size)))) {
      expired.forEach(archive.store()::delete);
    }
  }

  private void take(ChainHead head, BooleanSupplier isWanted) {
    try (var base = groups.openBase()) {
      var id = HexFormat.of().toHexDigits(UUID.randomUUID().getLeastSignificantBits());
      var to = groups.settle(Math.max(head.through() + 1, Instants.offsetAt(clock.instant())));
      var name = new ObjectName(head.chain(), true, head.through(), to, head.batches(), id);
      var files = new LinkedHashMap<>(base.files());
      files.put(
          Archive.POSITIONS,
          List.of(
                  Bytes.wrap(
                      AdminJson.write(Archiver.positionsAt(base.fences(), head.positions()))))
              .iterator());
      try {
        var checksums = new StringBuilder();
        files.forEach(
            (file, content) ->
                checksums.append(
                    BackupDirectory.checksumLine(upload(name + file, content, isWanted), file)));
        archive.store().put(name + BackupDirectory.CHECKSUMS, checksums.toString().getBytes(UTF_8));
      } catch (RuntimeException e) {
        discard(name, e);
        throw e;
      }
      base.stored(archive.base(name).info());
    }
  }

  /** Returns the SHA-256 of the content. */
  private byte[] upload(String object, Iterator<Bytes> content, BooleanSupplier isWanted) {
    var digest = Sha256.newDigest();
    archive
        .store()
        .put(
            object,
            new Iterator<>() {
              @Override
              public boolean hasNext() {
                if (!isWanted.getAsBoolean()) {
                  throw new CancellationException(
                      "The base backup is no longer needed from this node.");
                }
                return content.hasNext();
              }

              @Override
              public Bytes next() {
                var chunk = content.next();
                digest.update(chunk.buffer());
                throttle.accept(chunk.size());
                return chunk;
              }
            });
    return digest.digest();
  }

  /** What is left expires with the retention. */
  private void discard(ObjectName base, RuntimeException failure) {
    try {
      archive.store().delete(base + BackupDirectory.CHECKSUMS);
      archive.store().list(base.toString()).keySet().forEach(archive.store()::delete);
    } catch (BackupException e) {
      failure.addSuppressed(e);
    }
  }
}
