package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotRecord;
import java.util.Optional;

/**
 * Renames Akka classes to their Pekko equivalents in the serializer manifests of migrated data. A
 * journal that was written with Akka may contain instances of Akka's own classes, such as the
 * snapshot of {@code AtLeastOnceDelivery}. An exact copy of such a value would fail to load,
 * because the class has a different name in Pekko. The operator enables the renaming with {@code
 * --rename-akka-classes}.
 */
final class AkkaClasses {
  static final String PACKAGE = "akka.";

  private AkkaClasses() {}

  static Optional<Payload> payloadOf(EntityItem item) {
    if (item instanceof EntityItem.Event event) {
      return Optional.of(event.value().payload());
    } else if (item instanceof EntityItem.Snapshot snapshot) {
      return Optional.of(snapshot.value().payload());
    }
    return item instanceof EntityItem.State state ? Optional.of(state.payload()) : Optional.empty();
  }

  /**
   * Returns the name of the Pekko class that corresponds to the Akka class in a manifest. Returns
   * empty if the manifest does not start with {@code akka.}, or if no such Pekko class is on the
   * classpath. The second case can occur if an application has put its own classes into Akka's
   * package.
   */
  static Optional<String> nameInPekko(String manifest) {
    return Optional.of(manifest)
        .filter(name -> name.startsWith(PACKAGE))
        .map(name -> "org.apache.pekko." + name.substring(PACKAGE.length()))
        .filter(
            name -> AkkaClasses.class.getResource("/" + name.replace('.', '/') + ".class") != null);
  }

  static SourceRow renamed(SourceRow row) {
    return payloadOf(row.item())
        .flatMap(AkkaClasses::renamed)
        .map(payload -> new SourceRow(row.id(), withPayload(row.item(), payload), row.offset()))
        .orElse(row);
  }

  private static Optional<Payload> renamed(Payload payload) {
    return nameInPekko(payload.manifest())
        .map(name -> new Payload(payload.serializerId(), name, payload.bytes()));
  }

  private static EntityItem withPayload(EntityItem item, Payload payload) {
    if (item instanceof EntityItem.Snapshot snapshot) {
      var old = snapshot.value();
      return new EntityItem.Snapshot(
          new SnapshotRecord(old.sequenceNr(), old.timestamp(), payload, old.metadata()));
    } else if (item instanceof EntityItem.State state) {
      return new EntityItem.State(state.revision(), state.timestamp(), payload, state.tag());
    }
    return new EntityItem.Event(((EntityItem.Event) item).value().withPayload(payload));
  }
}
