<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>history</artifactId>
  <description>Job history, restore points and capacity forecasts</description>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>catalog-replica</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>cluster-config</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>health</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>jobs</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>mode-switch</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>node-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>replication</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>standard</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>transport</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>web-kit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>chunk-store</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>jobs</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>web-kit</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>
</project>
