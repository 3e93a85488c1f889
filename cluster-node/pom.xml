<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>cluster-node</artifactId>
  <description>The server program and the holdfast command: wiring, jobs, scheduler, REST</description>

  <properties>
    <!-- Annotation processors are not versioned by the BOM: this is the platform's own. -->
    <micronaut.openapi.version>6.20.0</micronaut.openapi.version>
  </properties>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>standard</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>chunk-store</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>object-store</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>mode-switch</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>node-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>media-agent</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>replication</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>catalog-replica</artifactId></dependency>
    <!-- On no program's class path: it is copied to dist/grid, where the member of a pool finds it. Ignite's JDBC driver would break the tests' catalogs. -->
    <dependency><groupId>io.holdfast</groupId><artifactId>site-grid</artifactId><scope>test</scope>
      <exclusions><exclusion><groupId>org.apache.ignite</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-http-server-netty</artifactId></dependency>
    <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-jackson-databind</artifactId></dependency>
    <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-management</artifactId></dependency>
    <dependency><groupId>io.micronaut.openapi</groupId><artifactId>micronaut-openapi-annotations</artifactId></dependency>
    <dependency><groupId>io.micronaut.views</groupId><artifactId>micronaut-views-jte</artifactId><version>5.9.0</version></dependency>
    <dependency><groupId>gg.jte</groupId><artifactId>jte</artifactId><version>${jte.version}</version></dependency>
    <dependency><groupId>gg.jte</groupId><artifactId>jte-runtime</artifactId><version>${jte.version}</version></dependency>
    <dependency><groupId>io.projectreactor</groupId><artifactId>reactor-core</artifactId></dependency>
    <!-- Assets has these two versions in its paths. -->
    <dependency><groupId>org.webjars.npm</groupId><artifactId>htmx.org</artifactId><version>2.0.4</version></dependency>
    <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><version>1.6.30</version></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-model</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId></dependency>
    <dependency><groupId>org.eclipse.angus</groupId><artifactId>angus-mail</artifactId></dependency>
    <dependency><groupId>com.github.davidmoten</groupId><artifactId>subethasmtp</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId></dependency>
    <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId></dependency>
    <dependency><groupId>io.nayuki</groupId><artifactId>qrcodegen</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcprov-jdk18on</artifactId></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId></dependency>
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId></dependency>
    <dependency><groupId>de.siegmar</groupId><artifactId>fastcsv</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>com.nimbusds</groupId><artifactId>oauth2-oidc-sdk</artifactId></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The console's templates become Java, so the compiler checks them. -->
        <groupId>gg.jte</groupId>
        <artifactId>jte-maven-plugin</artifactId>
        <version>${jte.version}</version>
        <configuration>
          <sourceDirectory>${project.basedir}/src/main/jte</sourceDirectory>
          <contentType>Html</contentType>
        </configuration>
        <executions>
          <execution><phase>generate-sources</phase><goals><goal>generate</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- openapi.yml describes each field by its Javadoc, which only the sources of node-api have. -->
          <compilerArgs combine.children="append">
            <arg>-sourcepath</arg>
            <arg>${project.basedir}/../node-api/src/main/java</arg>
            <arg>-Xprefer:source</arg>
            <arg>-implicit:none</arg>
          </compilerArgs>
          <annotationProcessorPaths combine.children="append">
            <path><groupId>io.micronaut</groupId><artifactId>micronaut-inject-java</artifactId><version>${micronaut.core.version}</version></path>
            <path><groupId>io.micronaut.openapi</groupId><artifactId>micronaut-openapi</artifactId><version>${micronaut.openapi.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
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
