#!/usr/bin/env bash
# Jackson Datatype PCollections 2.19.2, with PCollections 4.0.2: a property of the type PMap is always read as a HashPMap, so a TreePMap loses its order.
#
# Expected: the map iterates in the order of the JSON document, as a property of the type java.util.Map does. A property declared as TreePMap is read as one.
# Seen: the document lists the keys in sorted order, but the map that is read iterates in the order of their hash codes. No error is reported, and
# the two maps are equal, so a test that compares them passes. A property that is declared as TreePMap cannot be read at all.
#
# Output seen (Java 17):
#   written: {"stock":{"apple":1,"banana":2,"cherry":3,"date":4}}
#   read as Map: LinkedHashMap [apple, banana, cherry, date]
#   read as PMap: HashPMap [banana, cherry, date, apple], equal: true
#   read as TreePMap: InvalidDefinitionException
# Exits with 1 when this output changes.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId>
  <artifactId>finding</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>com.fasterxml.jackson.datatype</groupId>
      <artifactId>jackson-datatype-pcollections</artifactId>
      <version>2.19.2</version>
    </dependency>
    <dependency>
      <groupId>org.pcollections</groupId>
      <artifactId>pcollections</artifactId>
      <version>4.0.2</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Order.java <<'JAVA'
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.datatype.pcollections.PCollectionsModule;
import java.util.Map;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

public class Order {
  public record AsMap(Map<String, Integer> stock) {}

  public record AsPMap(PMap<String, Integer> stock) {}

  public record AsTreePMap(TreePMap<String, Integer> stock) {}

  private static String describe(Map<String, Integer> map) {
    return map.getClass().getSimpleName() + " " + map.keySet();
  }

  public static void main(String[] args) throws Exception {
    var mapper = new ObjectMapper().registerModule(new PCollectionsModule());
    var stock = TreePMap.from(Map.of("apple", 1, "banana", 2, "cherry", 3, "date", 4));
    var json = mapper.writeValueAsString(new AsPMap(stock));
    System.out.println("written: " + json);
    System.out.println("read as Map: " + describe(mapper.readValue(json, AsMap.class).stock()));
    var read = mapper.readValue(json, AsPMap.class).stock();
    System.out.println("read as PMap: " + describe(read) + ", equal: " + read.equals(stock));
    try {
      System.out.println("read as TreePMap: " + describe(mapper.readValue(json, AsTreePMap.class).stock()));
    } catch (JsonMappingException e) {
      System.out.println("read as TreePMap: " + e.getClass().getSimpleName());
    }
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Order.java
timeout 120 java -cp "$(cat classpath):." Order | tee output
diff - output <<'EXPECTED'
written: {"stock":{"apple":1,"banana":2,"cherry":3,"date":4}}
read as Map: LinkedHashMap [apple, banana, cherry, date]
read as PMap: HashPMap [banana, cherry, date, apple], equal: true
read as TreePMap: InvalidDefinitionException
EXPECTED
