# A broker with filters on localhost:1883, and the web console on http://localhost:8080/.
services:
  mosquitto:
    build:
      context: .
      pull: true # an old copy of the base image may have a broker with a security hole
    restart: unless-stopped
    stop_grace_period: 90s # saving long queues can take more than Docker's ten seconds
    # For this machine only, because docker/config/mosquitto.conf asks for no password.
    ports:
      - "127.0.0.1:1883:1883"
      - "127.0.0.1:8080:8080"
      - "127.0.0.1:9001:9001"
    volumes:
      - ./docker/config:/mosquitto/config:ro,z
      - data:/mosquitto/data

volumes:
  data:
