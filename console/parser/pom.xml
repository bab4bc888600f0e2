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
  <artifactId>synap-console-parser</artifactId>
  <name>Synap log parser for the console</name>
  <description>Compiles the parser of logs to JavaScript. Only the profile parser has this module.</description>

  <dependencies>
    <dependency>
      <groupId>io.synap</groupId>
      <artifactId>synap-analysis</artifactId>
    </dependency>
    <dependency>
      <groupId>org.teavm</groupId>
      <artifactId>teavm-classlib</artifactId>
      <version>${version.teavm}</version>
    </dependency>
    <dependency>
      <groupId>org.teavm</groupId>
      <artifactId>teavm-core</artifactId>
      <version>${version.teavm}</version>
    </dependency>
    <dependency>
      <groupId>org.teavm</groupId>
      <artifactId>teavm-jso-apis</artifactId>
      <version>${version.teavm}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.teavm</groupId>
        <artifactId>teavm-maven-plugin</artifactId>
        <version>${version.teavm}</version>
        <executions>
          <execution>
            <phase>process-classes</phase>
            <goals>
              <goal>compile</goal>
            </goals>
            <configuration>
              <mainClass>io.synap.console.Preview</mainClass>
              <transformers>
                <transformer>io.synap.console.Substitution</transformer>
              </transformers>
              <targetDirectory>${project.build.directory}/js</targetDirectory>
              <targetFileName>parser.js</targetFileName>
              <jsModuleType>ES2015</jsModuleType>
              <minifying>true</minifying>
              <optimizationLevel>ADVANCED</optimizationLevel>
              <!-- Maven itself may run on Java 17. -->
              <outOfProcess>true</outOfProcess>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
