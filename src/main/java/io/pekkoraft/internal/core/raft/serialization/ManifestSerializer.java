package io.pekkoraft.internal.core.raft.serialization;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.io.IOException;
import java.io.NotSerializableException;
import java.util.Map;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * The base class for serializers of a fixed set of types, each with its own manifest. The
 * serializer's identifier is set in {@code reference.conf}. The identifier and the manifests are
 * stored on disk or sent between nodes, so they must never change.
 */
public abstract class ManifestSerializer extends SerializerWithStringManifest {
  private final int identifier;
  private final Map<Class<?>, String> manifests;

  protected ManifestSerializer(ExtendedActorSystem system, Map<Class<?>, String> manifests) {
    var key = "pekko.actor.serialization-identifiers.\"" + getClass().getName() + "\"";
    this.identifier = system.settings().config().getInt(key);
    this.manifests = manifests;
  }

  protected abstract byte[] write(Object object) throws IOException;

  /**
   * Deserializes an object of the type that {@code manifest} identifies.
   *
   * @throws IOException if the manifest is unknown or the bytes are malformed. Malformed bytes may
   *     also cause a {@link RuntimeException}
   */
  protected abstract Object read(byte[] bytes, String manifest) throws IOException;

  @Override
  public final int identifier() {
    return identifier;
  }

  @Override
  public final String manifest(Object object) {
    var manifest = manifests.get(object.getClass());
    if (manifest == null) {
      throw new IllegalArgumentException(
          getClass().getSimpleName()
              + " has no manifest for "
              + object.getClass().getName()
              + ". Add a manifest for it, or bind another serializer to the class.");
    }
    return manifest;
  }

  @Override
  public final byte[] toBinary(Object object) {
    try {
      return write(object);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "Can't serialize " + object.getClass().getName() + ": " + e, e);
    }
  }

  @Override
  public final Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
    try {
      return read(bytes, manifest);
    } catch (NotSerializableException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      var malformed =
          new NotSerializableException(PrintableText.line("Malformed " + manifest + ": " + e));
      malformed.initCause(e);
      throw malformed;
    }
  }
}
