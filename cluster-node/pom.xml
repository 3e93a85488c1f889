<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>cluster-node</artifactId>
  <description>The server program: wiring, API services, access control, audit log, recovery</description>

  <properties>
    <test.fixtures>${holdfast.sources}/replication/src/test/java:${holdfast.sources}/libs/web-kit/src/test/java:${holdfast.sources}/server/coordinator/src/test/java:${holdfast.sources}/server/rest-api/src/test/java:${holdfast.sources}/server/sign-in/src/test/java:${holdfast.sources}/cli/src/test/java</test.fixtures>
  </properties>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>agent-formats</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>alerts</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>catalog-replica</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>chunk-store</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>cli</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>cluster-config</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>console</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>coordinator</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>media-agent</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>method-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>methods</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>mode-switch</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>node-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>replication</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>rest-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>sign-in</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>standard</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>storage-client</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>storage-service</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>transport</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>web-kit</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-api</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>runtime</scope></dependency>
    <!-- On no program's class path: it is copied to dist/grid, where the member of a pool finds it. Ignite's JDBC driver would break the tests' catalogs. -->
    <dependency><groupId>io.holdfast</groupId><artifactId>site-grid</artifactId><scope>test</scope>
      <exclusions><exclusion><groupId>org.apache.ignite</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>com.github.davidmoten</groupId><artifactId>subethasmtp</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <!-- Scripts name this jar, so it has no version. -->
    <finalName>${project.artifactId}</finalName>
    <plugins>
      <plugin>
        <!-- What ./holdfast puts on the class path beside this module's own jar. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>dist</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <outputDirectory>${project.build.directory}/dist/lib</outputDirectory>
              <includeScope>runtime</includeScope>
              <overWriteSnapshots>true</overWriteSnapshots>
            </configuration>
          </execution>
          <execution>
            <id>grid</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <outputDirectory>${project.build.directory}/dist/grid</outputDirectory>
              <includeArtifactIds>site-grid</includeArtifactIds>
              <stripVersion>true</stripVersion>
              <overWriteSnapshots>true</overWriteSnapshots>
            </configuration>
          </execution>
          <execution>
            <id>ignite</id>
            <!-- Before the tests: the fuzzer loads them from there. -->
            <phase>process-test-classes</phase>
            <goals><goal>copy</goal></goals>
            <configuration>
              <outputDirectory>${project.build.directory}/dist/grid</outputDirectory>
              <stripVersion>true</stripVersion>
              <artifactItems>
                <artifactItem><groupId>org.apache.ignite</groupId><artifactId>ignite-core</artifactId><version>${ignite.version}</version></artifactItem>
                <artifactItem><groupId>org.apache.ignite</groupId><artifactId>ignite-commons</artifactId><version>${ignite.version}</version></artifactItem>
                <artifactItem><groupId>org.apache.ignite</groupId><artifactId>ignite-binary-api</artifactId><version>${ignite.version}</version></artifactItem>
                <artifactItem><groupId>org.apache.ignite</groupId><artifactId>ignite-binary-impl</artifactId><version>${ignite.version}</version></artifactItem>
                <artifactItem><groupId>org.apache.ignite</groupId><artifactId>ignite-grid-unsafe</artifactId><version>${ignite.version}</version></artifactItem>
                <artifactItem><groupId>javax.cache</groupId><artifactId>cache-api</artifactId><version>1.1.1</version></artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
