<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n</pattern></encoder>
  </appender>
  <logger name="dev.coracle.raft" level="WARN"/>
  <!-- Warns of each context that a test has fail. -->
  <logger name="org.springframework" level="ERROR"/>
  <root level="${coracle.log:-WARN}"><appender-ref ref="console"/></root>
</configuration>
