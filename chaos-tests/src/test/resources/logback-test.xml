<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="errors" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{30} %msg%n</pattern></encoder>
  </appender>
  <!-- Servers and agents that a test starts set it to INFO. -->
  <logger name="io.holdfast" level="${holdfast.log:-WARN}"/>
  <!-- It warns of every heartbeat to a node that a test has stopped. -->
  <logger name="org.apache.ratis.grpc.server.GrpcLogAppender" level="ERROR"/>
  <root level="warn"><appender-ref ref="errors"/></root>
</configuration>
