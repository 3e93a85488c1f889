<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>backup-reader</artifactId>
  <description>Reads backups without an agent: bare stores, archives, search and a FUSE file system</description>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>agent-formats</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>chunk-store</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>method-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>methods</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>node-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>standard</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>storage-client</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId></dependency>
    <dependency><groupId>org.cryptomator</groupId><artifactId>jfuse-api</artifactId></dependency>
    <dependency><groupId>org.cryptomator</groupId><artifactId>jfuse-linux-amd64</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>transport</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.cryptomator</groupId><artifactId>jfuse-linux-aarch64</artifactId><scope>runtime</scope></dependency>
  </dependencies>
</project>
