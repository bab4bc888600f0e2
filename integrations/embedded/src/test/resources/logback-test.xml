<configuration>
  <appender name="application" class="ch.qos.logback.core.read.ListAppender"/>
  <logger name="shop" level="debug"/>
  <root level="warn">
    <appender-ref ref="application"/>
  </root>
</configuration>
