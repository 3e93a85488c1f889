<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>owner-portal</artifactId>
  <description>The data owners' portal: a web server that asks the cluster as whoever is signed in, and keeps statistics</description>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>node-api</artifactId></dependency>
    <!-- For the page kit that LayeringTest names, and for its libraries: the portal brings none that a node lacks. -->
    <dependency><groupId>io.holdfast</groupId><artifactId>cluster-node</artifactId></dependency>
    <dependency><groupId>io.micronaut.data</groupId><artifactId>micronaut-data-jdbc</artifactId></dependency>
    <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-core</artifactId></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Templates are compiled from one folder: the portal's own, and those of the console that know no page of it. -->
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
                <resource>
                  <directory>../cluster-node/src/main/jte</directory>
                  <includes>
                    <include>backups/progress.jte</include>
                    <include>backups/strip.jte</include>
                    <include>kit/badge.jte</include>
                    <include>kit/csrf.jte</include>
                    <include>kit/i.jte</include>
                    <include>kit/icons.jte</include>
                    <include>kit/tone.jte</include>
                    <include>people/choose.jte</include>
                    <include>people/scan.jte</include>
                    <include>people/secrets.jte</include>
                    <include>people/wrong.jte</include>
                  </includes>
                </resource>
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
