package io.pekkoraft.internal.cluster.placement.plan;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDir;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.DataDirState;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.Address;

/**
 * Sample data directories and placement tables for tests. Data directory 1 has the id disk-1 and is
 * on node n1, and so on.
 */
public final class SamplePlacement {
  public static final String TABLE_ID = "table";
  public static final String OTHER_CLUSTER_TABLE_ID = "other-table";

  private SamplePlacement() {}

  public static DataDir dataDir(int number) {
    return new DataDir(
        "disk-" + number, "n" + number, "", 100, address(number).toString(), DataDirState.UP);
  }

  /** A leader for each group of the table: the group's data directory with the lowest number. */
  public static Map<String, Integer> leadersOf(PlacementTable table) {
    var leaders = new TreeMap<String, Integer>();
    table.groups().forEach((group, dataDirs) -> leaders.put(group, dataDirs.first()));
    return leaders;
  }

  /** A table with the data directories 1 to {@code count}, and without groups. */
  public static PlacementTable tableWithDataDirs(int count) {
    var table = PlacementTable.create(TABLE_ID);
    for (var number = 1; number <= count; number++) {
      table = table.withNewDataDir(dataDir(number));
    }
    return table;
  }

  public static Address address(int number) {
    return new Address("pekko", "shop", "h" + number, 1);
  }

  /**
   * Of four data directories, 2 and 3 are given up. The group g has been recovered on directory 1.
   */
  public static PlacementTable recoveredTable() {
    var table = tableWithDataDirs(4).withGroup("g", new TreeSet<>(Set.of(1, 2, 3)));
    for (var lost : Set.of(2, 3)) {
      table =
          table
              .withDataDir(lost, dataDir -> dataDir.withState(DataDirState.LOST))
              .withRecoveries(table.recoveries().abandoning(dataDir(lost).id()));
    }
    return table.withRecoveries(
        table.recoveries().with("g", new RecoveryHistory.RecoveryGeneration(7, 1)));
  }
}
