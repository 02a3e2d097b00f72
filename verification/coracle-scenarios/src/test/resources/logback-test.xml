<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n%nopex</pattern></encoder>
  </appender>
  <!-- Nodes that fail, and say why, are what simulations are made of. -->
  <root level="${coracle.log:-OFF}"><appender-ref ref="console"/></root>
</configuration>
