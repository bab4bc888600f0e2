<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.synap</groupId>
    <artifactId>synap</artifactId>
    <version>2.0.0</version>
  </parent>
  <artifactId>synap-engine</artifactId>
  <name>Synap engine</name>

  <properties>
    <!-- The model tests run hot loops, where C2 pays. -->
    <test.optimization>4</test.optimization>
    <!-- With its defaults, C2 takes as much CPU time as the tests. Here it compiles only the hottest methods, and inlines less. -->
    <test.jit>-XX:Tier4InvocationThreshold=50000 -XX:Tier4CompileThreshold=150000 -XX:Tier4BackEdgeThreshold=200000 -XX:FreqInlineSize=60 -XX:InlineSmallCode=500 -XX:LoopOptsCount=5</test.jit>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.synap</groupId>
      <artifactId>synap-common</artifactId>
    </dependency>
    <dependency>
      <groupId>io.synap</groupId>
      <artifactId>synap-test-output</artifactId>
    </dependency>
  </dependencies>
</project>
