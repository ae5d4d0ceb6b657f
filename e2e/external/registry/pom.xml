<project xmlns="http://maven.apache.org/POM/4.0.0">
  <!-- A schema registry, and a converter of Kafka Connect that writes with its schemas. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>deliverystat</groupId>
  <artifactId>registry</artifactId>
  <version>1</version>
  <properties>
    <maven.compiler.source>17</maven.compiler.source>
    <maven.compiler.target>17</maven.compiler.target>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <apicurio.version>2.3.1.Final</apicurio.version>
    <connect.version>2.8.1</connect.version>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.apicurio</groupId>
      <artifactId>apicurio-registry-app</artifactId>
      <version>${apicurio.version}</version>
      <classifier>all</classifier>
      <type>tar.gz</type>
      <exclusions>
        <!-- The archive has all that it needs. -->
        <exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.apicurio</groupId>
      <artifactId>apicurio-registry-utils-converter</artifactId>
      <version>${apicurio.version}</version>
      <exclusions>
        <!-- It depends on what is not on Maven Central. -->
        <exclusion><groupId>io.apicurio</groupId><artifactId>apicurio-registry-serdes-jsonschema-serde</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>connect-json</artifactId>
      <version>${connect.version}</version>
    </dependency>
  </dependencies>
</project>
