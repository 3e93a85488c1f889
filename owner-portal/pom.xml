<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>owner-portal</artifactId>
  <description>The data owners' portal: a web server that asks the cluster as whoever is signed in, and keeps statistics</description>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>node-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>standard</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>transport</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>web-kit</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>gg.jte</groupId><artifactId>jte-runtime</artifactId></dependency>
    <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-aop</artifactId></dependency>
    <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-context</artifactId></dependency>
    <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-core</artifactId></dependency>
    <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-http</artifactId></dependency>
    <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-http-server-netty</artifactId></dependency>
    <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-inject</artifactId></dependency>
    <dependency><groupId>io.micronaut.data</groupId><artifactId>micronaut-data-connection-jdbc</artifactId></dependency>
    <dependency><groupId>io.micronaut.data</groupId><artifactId>micronaut-data-jdbc</artifactId></dependency>
    <dependency><groupId>io.micronaut.data</groupId><artifactId>micronaut-data-model</artifactId></dependency>
    <dependency><groupId>io.micronaut.data</groupId><artifactId>micronaut-data-tx</artifactId></dependency>
    <dependency><groupId>io.nayuki</groupId><artifactId>qrcodegen</artifactId></dependency>
    <dependency><groupId>jakarta.inject</groupId><artifactId>jakarta.inject-api</artifactId></dependency>
    <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-core</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.micronaut.sql</groupId><artifactId>micronaut-jdbc-hikari</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-mysql</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.mariadb.jdbc</groupId><artifactId>mariadb-java-client</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><scope>runtime</scope></dependency>
  </dependencies>

  <build>
    <!-- Scripts name this jar, so it has no version. -->
    <finalName>${project.artifactId}</finalName>
    <plugins>
      <plugin>
        <!-- jte compiles one folder: this module's templates and the web kit's are copied into it. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>templates</id>
            <phase>initialize</phase>
            <goals><goal>copy-resources</goal></goals>
            <configuration>
              <outputDirectory>${project.build.directory}/jte</outputDirectory>
              <resources>
                <resource><directory>src/main/jte</directory></resource>
                <resource><directory>${holdfast.sources}/libs/web-kit/src/main/jte</directory></resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>gg.jte</groupId>
        <artifactId>jte-maven-plugin</artifactId>
        <version>${jte.version}</version>
        <configuration>
          <sourceDirectory>${project.build.directory}/jte</sourceDirectory>
          <contentType>Html</contentType>
          <packageName>gg.jte.generated.portal</packageName>
        </configuration>
        <executions>
          <execution><phase>generate-sources</phase><goals><goal>generate</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path><groupId>io.micronaut</groupId><artifactId>micronaut-inject-java</artifactId><version>${micronaut.core.version}</version></path>
            <path><groupId>io.micronaut.data</groupId><artifactId>micronaut-data-processor</artifactId></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
