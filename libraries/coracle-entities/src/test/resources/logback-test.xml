<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n</pattern></encoder>
  </appender>
  <logger name="dev.coracle.raft" level="WARN"/>
  <root level="${coracle.log:-WARN}"><appender-ref ref="console"/></root>
</configuration>
