<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>chaos-tests</artifactId>
  <description>Drives a whole cluster from outside: fault injection and integration tests. Never shipped.</description>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>agent-formats</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>catalog-replica</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>chunk-store</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>cli</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>cluster-config</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>console</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>coordinator</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>drill</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>media-agent</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>mode-switch</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>node-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>replication</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>standard</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>storage-client</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>transport</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>web-kit</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-api</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>cluster-node</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-core</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>backup-reader</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>jobs</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>method-api</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>owner-portal</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>site-grid</artifactId><scope>test</scope></dependency>
    <dependency>
      <!-- For the axe.min.js in it. -->
      <groupId>com.deque.html.axe-core</groupId><artifactId>playwright</artifactId><version>4.11.3</version><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><version>1.66.1</version><scope>test</scope></dependency>
    <dependency><groupId>net.bytebuddy</groupId><artifactId>byte-buddy-agent</artifactId><version>1.18.18</version><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>chunk-store</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>object-store</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <!-- Scripts name this jar, so it has no version. -->
    <finalName>${project.artifactId}</finalName>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- For the workload lifecycle of ops/chaos, which runs on the test kit. -->
            <id>classpath</id>
            <phase>package</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <outputFile>${project.build.directory}/test-classpath</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Tests with real processes run the jars that ./holdfast runs. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <argLine>"@${holdfast.sources}/ops/jvm/test.options" "@${holdfast.sources}/ops/jvm/kit.options" ${surefire.extraArgs}</argLine>
          <!-- An embedded agent gives its class path to the sandbox of its children, which must know each jar. -->
          <useManifestOnlyJar>false</useManifestOnlyJar>
          <systemPropertyVariables>
            <holdfast.home>${maven.multiModuleProjectDirectory}</holdfast.home>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
