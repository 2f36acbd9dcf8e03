package io.pekkoraft.tool.migration;

import com.typesafe.config.Config;
import io.pekkoraft.internal.node.Node;
import java.util.List;
import org.apache.pekko.cluster.ConfigValidation;
import org.apache.pekko.cluster.Invalid;
import org.apache.pekko.cluster.JoinConfigCompatChecker;
import org.apache.pekko.cluster.Valid$;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * A configuration check for joining a Pekko Cluster, which prevents the nodes that copy data in a
 * migration and the nodes of a running application from forming one cluster. {@link
 * MigrationNode#startForCopy} installs the check, which rejects any node that was not started by
 * that method.
 */
public final class JoinCheck extends JoinConfigCompatChecker {
  @Override
  public Seq<String> requiredKeys() {
    return seqOf(Node.MIGRATING);
  }

  @Override
  public ConfigValidation check(Config other, Config own) {
    return other.hasPath(Node.MIGRATING)
        ? Valid$.MODULE$
        : new Invalid(
            seqOf(
                "the other node runs an application. Give the nodes of the migration addresses and"
                    + " seed nodes of their own"));
  }

  private static Seq<String> seqOf(String element) {
    return CollectionConverters.asScala(List.of(element)).toSeq();
  }
}
