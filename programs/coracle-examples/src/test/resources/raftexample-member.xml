<!-- Of a member in a process of its own: the core's lines of elections and snapshots are what tests wait for. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{24} - %msg%n</pattern></encoder>
  </appender>
  <logger name="dev.coracle" level="INFO"/>
  <logger name="dev.coracle.raft" level="DEBUG"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
