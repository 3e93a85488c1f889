<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>database-methods</artifactId>
  <description>The built-in backup methods for databases</description>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>chunk-store</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>method-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>methods</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>standard</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>transport</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-api</artifactId></dependency>
    <dependency><groupId>com.google.auto.service</groupId><artifactId>auto-service-annotations</artifactId><version>${autoservice.version}</version><scope>provided</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Lists each package's MethodProvider as a service. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path><groupId>com.google.auto.service</groupId><artifactId>auto-service</artifactId><version>${autoservice.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
