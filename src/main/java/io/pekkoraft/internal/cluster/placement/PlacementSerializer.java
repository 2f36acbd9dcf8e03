package io.pekkoraft.internal.cluster.placement;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.std.StdDelegatingDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.databind.util.StdConverter;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine.Read;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine.Replace;
import io.pekkoraft.internal.cluster.placement.driver.PlacementStateMachine.State;
import io.pekkoraft.internal.cluster.placement.gossip.NodeGossip.Gossip;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.pekko.LibraryExtensions;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.serialization.ManifestSerializer;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * Serializes the commands and the state of the placement group, and gossip, as JSON. A table of a
 * newer format version is refused, because a driver or a snapshot would erase its unknown fields.
 * Only gossip may carry one: it tells an older node to stop.
 */
public final class PlacementSerializer extends ManifestSerializer {
  private static final Map<String, Class<?>> TYPES =
      Map.of(
          "table/1",
          PlacementTable.class,
          "state/1",
          State.class,
          "replace/1",
          Replace.class,
          "read/1",
          Read.class,
          "gossip/2",
          Gossip.class);

  private static final ObjectMapper JSON =
      new ObjectMapper()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .registerModule(new Jdk8Module())
          .registerModule(
              new SimpleModule()
                  .addSerializer(Address.class, ToStringSerializer.instance)
                  .addDeserializer(
                      Address.class, new StdDelegatingDeserializer<>(new AddressParser())));

  private static final class AddressParser extends StdConverter<String, Address> {
    @Override
    public Address convert(String text) {
      return AddressFromURIString.parse(text);
    }
  }

  public PlacementSerializer(ExtendedActorSystem system) {
    super(
        system,
        TYPES.keySet().stream().collect(Collectors.toMap(TYPES::get, manifest -> manifest)));
    // For applications with their own logging filter: no node joins a cluster without serializers.
    LibraryExtensions.require(system.settings().config());
  }

  @Override
  protected byte[] write(Object object) throws IOException {
    return JSON.writeValueAsBytes(object);
  }

  @Override
  protected Object read(byte[] bytes, String manifest) throws IOException {
    if (!TYPES.containsKey(manifest)) {
      throw new IOException("unknown manifest");
    }
    var json = JSON.readTree(bytes);
    var type = TYPES.get(manifest);
    if (type != Gossip.class) {
      FormatVersions.SUPPORTED.requireNotNewer(
          "The placement table", json.findPath("formatVersion").asInt());
    }
    return JSON.treeToValue(json, type);
  }
}
