<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <turboFilter class="dev.tidemark.archive.queue.RemovedFileLogFilter"/>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <charset>UTF-8</charset>
      <!-- One line each, whatever a message holds; a stack trace follows where the code logs one. -->
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}: %replace(%msg){'[\x00-\x1f\x7f-\x9f]+', ' '}%n%ex</pattern>
    </encoder>
  </appender>
  <logger name="net.openhft" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="io.vertx" level="WARN"/>
  <!-- It logs a connection that breaks before it is ready as an unhandled error; the live log reports the same, and handles it. -->
  <logger name="io.vertx.redis.client.impl.RedisConnectionManager" level="OFF"/>
  <!-- A connection that comes while the edge closes is reset: that is all it says, at length. -->
  <logger name="io.netty.bootstrap.ServerBootstrap" level="ERROR"/>
  <!-- Without a network interface, Netty names its channels by random bytes, which serves as well. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <root level="INFO">
    <appender-ref ref="console"/>
  </root>
</configuration>
