<!-- Of a member in a process of its own, whose standard output is for answers. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{24} - %msg%n</pattern></encoder>
  </appender>
  <logger name="dev.coracle" level="INFO"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
