wget -qO- http://web/page.txt
wget -qO- "http://web/index.php?visit=$1"
