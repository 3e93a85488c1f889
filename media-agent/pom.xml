<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>media-agent</artifactId>
  <description>The agent program: runs jobs, installs pushed methods, searches file names</description>

  <properties>
    <test.fixtures>${holdfast.sources}/libs/chunk-store/src/test/java:${holdfast.sources}/libs/transport/src/test/java:${holdfast.sources}/server/storage-service/src/test/java:${holdfast.sources}/libs/methods/src/test/java</test.fixtures>
  </properties>

  <dependencies>
    <dependency><groupId>io.holdfast</groupId><artifactId>agent-formats</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>chunk-store</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>method-api</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>methods</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>standard</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>storage-client</artifactId></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>transport</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-api</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- Logging of the agent's own jar; other programs bring theirs. -->
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>${slf4j.version}</version><scope>runtime</scope><optional>true</optional></dependency>
    <dependency><groupId>io.holdfast</groupId><artifactId>storage-service</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- target/holdfast-agent.jar: the agent alone, for Linux on x86-64 and arm64. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <outputFile>${project.build.directory}/holdfast-agent.jar</outputFile>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <excludes>
                  <!-- An agent issues no certificates and reads no YAML. -->
                  <exclude>org.bouncycastle:*</exclude>
                  <exclude>org.yaml:*</exclude>
                  <exclude>com.google.errorprone:*</exclude>
                  <exclude>com.google.code.findbugs:*</exclude>
                  <exclude>com.google.j2objc:*</exclude>
                  <exclude>org.codehaus.mojo:*</exclude>
                  <exclude>org.checkerframework:*</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <filter>
                  <!-- Only a storage keeps packs; LayeringTest holds that. -->
                  <artifact>io.holdfast:chunk-store</artifact>
                  <excludes>
                    <exclude>io/holdfast/chunk/bucket/**</exclude>
                    <exclude>io/holdfast/chunk/folder/**</exclude>
                    <exclude>io/holdfast/chunk/gc/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>com.github.luben:zstd-jni</artifact>
                  <excludes>
                    <exclude>aix/**</exclude>
                    <exclude>darwin/**</exclude>
                    <exclude>freebsd/**</exclude>
                    <exclude>win/**</exclude>
                    <exclude>linux/arm/**</exclude>
                    <exclude>linux/i386/**</exclude>
                    <exclude>linux/loongarch64/**</exclude>
                    <exclude>linux/mips64/**</exclude>
                    <exclude>linux/ppc64/**</exclude>
                    <exclude>linux/ppc64le/**</exclude>
                    <exclude>linux/riscv64/**</exclude>
                    <exclude>linux/s390x/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.grpc:grpc-netty-shaded</artifact>
                  <excludes>
                    <exclude>META-INF/native/*osx*</exclude>
                    <exclude>META-INF/native/*windows*</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/LICENSE*</exclude>
                    <exclude>META-INF/NOTICE*</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>**/*.proto</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <mainClass>io.holdfast.agent.AgentMain</mainClass>
                  <manifestEntries>
                    <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                    <Multi-Release>true</Multi-Release>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
