services:
  app:
    image: 127.0.0.1:5000/s6:1
    container_name: app
    restart: unless-stopped
    environment:
      - PUID=1000
      - PGID=1000
      - TZ=Etc/UTC
    volumes:
      - ./config:/config
