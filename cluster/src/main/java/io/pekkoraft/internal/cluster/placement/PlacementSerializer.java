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
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.serialization.ManifestSerializer;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * The Pekko serializer for the commands and the state of the placement group, and for the gossip
 * messages with which the nodes share their own state and the placement table. The format is JSON.
 * The placement table records which nodes hold the replicas of each Raft group, and the placement
 * group is the Raft group that stores this table.
 *
 * <p>Deserialization rejects a placement table whose format version is newer than this release
 * supports. Otherwise this node would drop the unknown fields when it writes the table back, either
 * into a snapshot, or while it runs the placement driver (the actor that updates the table to move
 * replicas). Only a gossip message may carry such a table, because that is how a node with an older
 * release learns that it has to stop.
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
