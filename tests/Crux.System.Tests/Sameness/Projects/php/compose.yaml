services:
  web:
    image: 127.0.0.1:5000/nginx:1
    restart: unless-stopped
    ports:
      - "8080:80"
    volumes:
      - ./site.conf:/etc/nginx/conf.d/default.conf
      - ./site:/var/www/html:ro
    depends_on:
      - php

  php:
    image: 127.0.0.1:5000/php:1
    restart: unless-stopped
    environment:
      GREETING: hello
    volumes:
      - ./site:/var/www/html:ro
      - uploads:/var/www/uploads

volumes:
  uploads:
