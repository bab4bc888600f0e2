<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.synap</groupId>
    <artifactId>synap</artifactId>
    <version>2.0.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>synap-bom</artifactId>
  <packaging>pom</packaging>
  <name>Synap BOM</name>
  <description>The versions of the Synap libraries. It manages no other library.</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.synap</groupId>
        <artifactId>synap-protocol</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.synap</groupId>
        <artifactId>synap-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.synap</groupId>
        <artifactId>synap-middleware</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.synap</groupId>
        <artifactId>synap-embedded</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.synap</groupId>
        <artifactId>synap-junit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.synap</groupId>
        <artifactId>synap-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <updatePomFile>true</updatePomFile>
          <pomElements>
            <!-- Only the entries of this file: those of the parent would set the application's Netty and Jackson. -->
            <dependencyManagement>interpolate</dependencyManagement>
            <dependencies>remove</dependencies>
          </pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
