<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>drill</artifactId>
  <description>holdfast drill: the loss of a site, played on a temporary cluster</description>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>chunk-store</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>cli</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>node-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>standard</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
  </dependencies>
</project>
